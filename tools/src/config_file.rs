//! Edits the server's or a node's configuration file, and keeps the operator's comments and other settings.

use mainstay_machinery::codec::yaml;
use serde_json::{Map, Value};

#[derive(Clone, PartialEq)]
pub(crate) struct Config {
    text: String,
    values: Map<String, Value>,
}

impl Config {
    pub(crate) fn parse(text: &str) -> Result<Config, String> {
        let text = text.to_owned();
        let (document, _repeated) =
            yaml::parse_patch(text.as_bytes()).map_err(|error| error.to_string())?;
        match serde_json::to_value(document).map_err(|error| error.to_string())? {
            Value::Null => Ok(Config { text, values: Map::new() }),
            Value::Object(values) => Ok(Config { text, values }),
            _ => Err("the file must be a mapping of flag names to values".to_owned()),
        }
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    pub(crate) fn values(&self) -> &Map<String, Value> {
        &self.values
    }

    /// Whether the key is there, even without a value.
    pub(crate) fn has(&self, key: &str) -> bool {
        self.values.contains_key(key)
    }

    pub(crate) fn get(&self, key: &str) -> Option<String> {
        let value = self.values.get(key).filter(|value| !value.is_null() && *value != "")?;
        Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    }

    /// The elements of a list of strings, or else the single value.
    pub(crate) fn list(&self, key: &str) -> Vec<String> {
        match self.values.get(key) {
            Some(Value::Array(list)) => {
                list.iter().filter_map(Value::as_str).map(str::to_owned).collect()
            }
            _ => Vec::from_iter(self.get(key)),
        }
    }

    /// Sets a flag that was given once or several times.
    pub(crate) fn set_list(&mut self, key: &str, values: &[String]) -> Result<(), String> {
        match values {
            [value] => self.set(key, Some(value)),
            _ => self.replace(key, Some(values.into())),
        }
    }

    /// Sets a key, or removes it. Fails rather than change the meaning of anything else.
    pub(crate) fn set(&mut self, key: &str, value: Option<&str>) -> Result<(), String> {
        if self.get(key).as_deref() == value {
            return Ok(());
        }
        self.replace(key, value.map(Value::from))
    }

    fn replace(&mut self, key: &str, value: Option<Value>) -> Result<(), String> {
        let mut text = String::new();
        let mut expected = self.values.clone();
        let mut is_in_key = false;
        for line in self.text.lines() {
            let is_content = !line.trim().is_empty() && !line.starts_with('#');
            if is_content && !line.starts_with([' ', '-', ']']) {
                is_in_key = line
                    .split(':')
                    .next()
                    .is_some_and(|name| name.trim_matches([' ', '"', '\'']) == key);
            }
            if !(is_content && is_in_key) {
                text += &format!("{line}\n");
            }
        }
        expected.remove(key);
        if let Some(value) = value {
            text += &format!("{key}: {value}\n");
            expected.insert(key.to_owned(), value);
        }
        let edited = Config::parse(&text).ok().filter(|edited| edited.values == expected);
        *self = edited.ok_or_else(|| {
            format!(
                "cannot change {key}; write each setting as `name: value` at the start of a line"
            )
        })?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_key_changes_and_values_stay_text() {
        let mut config = Config::parse(
            "#name: a\r\ntls-san:\r\n- a\r\n# b\r\n- b\r\n'name' : x\r\nother:\r\n  name: y",
        )
        .unwrap();
        config.set("tls-san", None).unwrap();
        config.set("name", Some("a\njoin: b")).unwrap();
        assert_eq!(config.text(), "#name: a\n# b\nother:\n  name: y\nname: \"a\\njoin: b\"\n");
    }

    #[test]
    fn another_layout_is_refused_and_left_alone() {
        let mut config = Config::parse("{name: a}").unwrap();
        assert!(config.set("name", Some("b")).unwrap_err().contains("name: value"));
        assert_eq!(config.text(), "{name: a}");
    }
}
