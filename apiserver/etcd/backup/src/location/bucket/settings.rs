//! The settings of AWS's own tools: variables first, then the profile in their two files.

use std::io;
use std::path::{Path, PathBuf};

use rusty_s3::Credentials;

use super::credentials::Source;
use super::endpoints::{self, Service, Variant};
use crate::location::http_agent;

/// The variables, and the profile as it was when this was read.
pub(super) struct Settings {
    variable: fn(&str) -> Option<String>,
    profile: Vec<(String, String)>,
    /// The section that the profile names with `services`.
    services: Vec<(String, String)>,
    /// Says which section is named and does not exist.
    missing: Option<String>,
}

/// A file of settings or keys, with any kind of line ends.
pub(crate) fn read_text(path: &Path) -> io::Result<String> {
    Ok(mainstay_text::read_ascii(path)?.replace("\r\n", "\n").replace('\r', "\n"))
}

/// The keys and values of the section `[NAME]` or `[profile NAME]`, if there is one.
fn section(text: &str, name: &str) -> Option<Vec<(String, String)>> {
    let mut exists = false;
    let mut is_inside = false;
    let mut found = Vec::new();
    for line in text.lines().map(str::trim) {
        if let Some((title, _)) = line.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            is_inside = title.trim().trim_start_matches("profile ").trim() == name;
            exists |= is_inside;
        } else if let Some((key, value)) = line.split_once('=').filter(|_| is_inside) {
            let key = key.trim().to_lowercase();
            if key == "credential_process" {
                // A command line has its own quoting.
                found.push((key, value.trim().to_owned()));
                continue;
            }
            let value = [" #", " ;"]
                .iter()
                .fold(value, |value, comment| value.split(comment).next().unwrap_or(value));
            found.push((key, value.trim().trim_matches(['"', '\'']).to_owned()));
        }
    }
    exists.then_some(found)
}

/// Keys whose parts all come from one place.
fn keys(read: impl Fn(&str) -> Option<String>) -> Option<Source> {
    let id = read("AWS_ACCESS_KEY_ID")?;
    let secret = read("AWS_SECRET_ACCESS_KEY")?;
    Some(Source::Keys(match read("AWS_SESSION_TOKEN") {
        Some(token) => Credentials::new_with_token(id, secret, token),
        None => Credentials::new(id, secret),
    }))
}

impl Settings {
    pub(super) fn read() -> Result<Settings, String> {
        let variable = |name: &str| {
            std::env::var(name)
                .ok()
                .map(|text| text.trim().to_owned())
                .filter(|text| !text.is_empty())
        };
        let mut texts = Vec::new();
        for (named_by, default) in [
            ("AWS_SHARED_CREDENTIALS_FILE", ".aws/credentials"),
            ("AWS_CONFIG_FILE", ".aws/config"),
        ] {
            let text = match variable(named_by) {
                Some(path) => match read_text(path.as_ref()) {
                    Err(error) if error.kind() == io::ErrorKind::NotFound => None,
                    read => Some(read.map_err(|error| format!("{named_by}={path}: {error}"))?),
                },
                None => variable("HOME")
                    .and_then(|home| read_text(&PathBuf::from(home).join(default)).ok()),
            };
            texts.push(text.unwrap_or_default());
        }
        Ok(Settings::of(variable, &texts[0], &texts[1]))
    }

    fn of(variable: fn(&str) -> Option<String>, credentials: &str, config: &str) -> Settings {
        let name = ["AWS_PROFILE", "AWS_DEFAULT_PROFILE"]
            .into_iter()
            .find_map(variable)
            .unwrap_or("default".to_owned());
        let sections = [credentials, config].map(|text| section(text, &name));
        let missing = (name != "default" && sections == [None, None]).then(|| {
            format!(
                "the AWS profile {name:?} is in neither the credentials file nor the config file"
            )
        });
        let [mut profile, mut configured] = sections.map(Option::unwrap_or_default);
        // A process comes after the keys of the credentials file, and before those of the config file.
        if profile.iter().chain(&configured).any(|(key, _)| key == "credential_process") {
            configured.retain(|(key, _)| !key.starts_with("aws_"));
        }
        profile.extend(configured);
        let mut settings = Settings { variable, profile, services: Vec::new(), missing };
        if let Some(title) = settings.get(&[], "services").map(|name| format!("services {name}")) {
            match section(config, &title) {
                Some(services) => settings.services = services,
                None => settings.missing = Some(format!("the AWS config file has no [{title}]")),
            }
        }
        settings
    }

    /// The server that is configured for `service`.
    pub(super) fn endpoint(&self, service: Service) -> Option<String> {
        let service = service.name();
        let own = format!("AWS_ENDPOINT_URL_{}", service.to_uppercase());
        let below = self.services.iter().skip_while(|(key, _)| key != service).skip(1);
        let nested =
            below.take_while(|(_, value)| !value.is_empty()).find(|(key, _)| key == "endpoint_url");
        let given = [&*own, "AWS_ENDPOINT_URL"].into_iter().find_map(self.variable);
        given.or_else(|| Some(nested?.1.clone())).or_else(|| self.get(&[], "endpoint_url"))
    }

    /// The first of `variables` that is set, or else the profile's `key`.
    pub(super) fn get(&self, variables: &[&str], key: &str) -> Option<String> {
        let in_profile = || {
            self.profile
                .iter()
                .find(|(own, value)| own == key && !value.is_empty())
                .map(|(_, value)| value.clone())
        };
        variables.iter().copied().find_map(self.variable).or_else(in_profile)
    }

    pub(super) fn region(&self) -> String {
        self.get(&["AWS_REGION", "AWS_DEFAULT_REGION"], "region").unwrap_or("us-east-1".to_owned())
    }

    /// Amazon's own endpoint of a service.
    pub(super) fn default_endpoint(&self, service: Service) -> Result<String, String> {
        Ok(endpoints::url(service, &self.region(), self.variant()?))
    }

    pub(super) fn variant(&self) -> Result<Variant, String> {
        let is_on = |key: &str| {
            let variable = format!("AWS_{}", key.to_uppercase());
            match self.get(&[&variable], key).map(|text| text.to_lowercase()).as_deref() {
                None | Some("false") => Ok(false),
                Some("true") => Ok(true),
                Some(_) => {
                    Err(format!("{variable}, or {key} in the profile, must be true or false"))
                }
            }
        };
        Ok(Variant {
            fips: is_on("use_fips_endpoint")?,
            dual_stack: is_on("use_dualstack_endpoint")?,
        })
    }

    /// A client for the URL `server`.
    pub(super) fn agent(&self, server: &str) -> Result<ureq::Agent, String> {
        let read = |path: String| {
            mainstay_text::read_ascii(path.as_ref())
                .map(String::into_bytes)
                .map_err(|error| format!("the CA bundle {path}: {error}"))
        };
        let authorities = self.get(&["AWS_CA_BUNDLE"], "ca_bundle").map(read).transpose()?;
        http_agent::new(http_agent::proxy_for(server)?, authorities.as_deref(), None)
    }

    /// Where the AWS command line would fail or take another identity, static keys still apply, as in
    /// earlier releases: an upgrade must not stop backups.
    pub(super) fn credentials(&self) -> Result<Source, String> {
        self.source().or_else(|reason| self.static_keys().ok_or(reason))
    }

    /// What `credentials` ignores in favour of static keys.
    pub(super) fn ignored(&self) -> Option<String> {
        self.static_keys().and(self.source().err())
    }

    fn static_keys(&self) -> Option<Source> {
        keys(self.variable).or_else(|| keys(|name| self.get(&[], &name.to_lowercase())))
    }

    /// The first source that is set, in the order of the AWS command line.
    fn source(&self) -> Result<Source, String> {
        if let Some(reason) = &self.missing {
            return Err(reason.clone());
        }
        if let Some(keys) = keys(self.variable) {
            return Ok(keys);
        }
        if (self.variable)("AWS_ACCESS_KEY_ID").is_some() {
            return Err("AWS_ACCESS_KEY_ID needs AWS_SECRET_ACCESS_KEY".to_owned());
        }
        if let Some(token_file) =
            self.get(&["AWS_WEB_IDENTITY_TOKEN_FILE"], "web_identity_token_file")
        {
            let role = self.get(&["AWS_ROLE_ARN"], "role_arn");
            let role =
                role.ok_or("a web identity token needs AWS_ROLE_ARN, or role_arn in the profile")?;
            return Ok(Source::WebIdentity { token_file, role });
        }
        // Keys beside these are another identity than the profile's.
        if let Some(key) =
            ["role_arn", "sso_role_name"].into_iter().find(|key| self.get(&[], key).is_some())
        {
            return Err(format!(
                "the profile's {key} is not supported. Use another profile, with `credential_process = aws configure export-credentials --profile NAME`"
            ));
        }
        self.static_keys().or_else(|| self.get(&[], "credential_process").map(Source::Process)).ok_or_else(|| {
            "there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or \
             AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or put keys or a credential_process into \
             the profile (AWS_PROFILE) of ~/.aws/credentials (AWS_SHARED_CREDENTIALS_FILE)".to_owned()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_variant_of_an_endpoint_comes_from_variables_and_the_profile() {
        let variable = |name: &str| (name == "AWS_USE_FIPS_ENDPOINT").then(|| "TRUE".to_owned());
        let endpoint = |config| Settings::of(variable, "", config).default_endpoint(Service::S3);
        assert_eq!(
            endpoint("[default]\nuse_fips_endpoint = false\ns3 =\n  use_dualstack_endpoint = true"),
            Ok("https://s3-fips.dualstack.us-east-1.amazonaws.com".to_owned())
        );
        let error = endpoint("[default]\nuse_dualstack_endpoint = yes").unwrap_err();
        assert!(error.contains("must be true or false"), "{error}");
    }

    #[test]
    fn variables_precede_the_profile_and_credentials_are_never_mixed() {
        let text = "[default]\nregion = wrong\n[ profile b ] # c\n# region = wrong\nRegion= \"r\" ; d\n\
                    aws_access_key_id=id\naws_secret_access_key = a/b+=\naws_session_token=t";
        let of = |variable| Settings {
            variable,
            profile: section(text, "b").unwrap(),
            services: Vec::new(),
            missing: None,
        };
        let partial = of(|name| (name == "AWS_ACCESS_KEY_ID").then(|| "alone".to_owned()));
        assert!(partial.ignored().unwrap().contains("needs AWS_SECRET_ACCESS_KEY"));
        let files = of(|name| (name == "AWS_SECRET_ACCESS_KEY").then(|| "alone".to_owned()));
        assert_eq!(files.get(&["AWS_REGION"], "region").as_deref(), Some("r"));
        assert_eq!(
            files.credentials(),
            Ok(Source::Keys(Credentials::new_with_token("id", "a/b+=", "t")))
        );
        let variables = of(|name| (name != "AWS_SESSION_TOKEN").then(|| "v".to_owned()));
        assert_eq!(variables.get(&["AWS_REGION"], "region").as_deref(), Some("v"));
        assert_eq!(variables.credentials(), Ok(Source::Keys(Credentials::new("v", "v"))));
    }
}
