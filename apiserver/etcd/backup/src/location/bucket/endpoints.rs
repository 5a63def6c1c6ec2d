//! Amazon's own endpoints, by partition and with their FIPS and dual-stack variants.

/// How a partition's regions begin, its domain, and its domain for IPv4 and IPv6 together.
const PARTITIONS: [(&str, &str, &str); 7] = [
    ("cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"),
    ("eusc-", "amazonaws.eu", "api.amazonwebservices.eu"),
    ("eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"),
    ("us-iso-", "c2s.ic.gov", "api.aws.ic.gov"),
    ("us-isob-", "sc2s.sgov.gov", "api.aws.scloud"),
    ("us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"),
    ("", "amazonaws.com", "api.aws"),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Service {
    S3,
    Sts,
}

impl Service {
    pub(super) fn name(self) -> &'static str {
        match self {
            Service::S3 => "s3",
            Service::Sts => "sts",
        }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Variant {
    pub(super) fips: bool,
    pub(super) dual_stack: bool,
}

pub(super) fn url(service: Service, region: &str, variant: Variant) -> String {
    let partition = PARTITIONS.iter().find(|(start, ..)| region.starts_with(start));
    let (_, domain, dual_stack_domain) = partition.expect("the last one has all regions");
    let fips = if variant.fips { "-fips" } else { "" };
    match (service, variant.dual_stack) {
        (Service::S3, false) => format!("https://s3{fips}.{region}.{domain}"),
        (Service::S3, true) => format!("https://s3{fips}.dualstack.{region}.{domain}"),
        // GovCloud's ordinary endpoint is its FIPS endpoint.
        (Service::Sts, false) if region.starts_with("us-gov-") => {
            format!("https://sts.{region}.{domain}")
        }
        (Service::Sts, false) => format!("https://sts{fips}.{region}.{domain}"),
        (Service::Sts, true) => format!("https://sts{fips}.{region}.{dual_stack_domain}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The region, the variant, and the hosts that botocore 1.45 chooses.
    const EXPECTED: &str = "\
        eu-central-1 plain s3.eu-central-1.amazonaws.com sts.eu-central-1.amazonaws.com
        eu-central-1 dual s3.dualstack.eu-central-1.amazonaws.com sts.eu-central-1.api.aws
        eu-central-1 fips s3-fips.eu-central-1.amazonaws.com sts-fips.eu-central-1.amazonaws.com
        eu-central-1 fips,dual s3-fips.dualstack.eu-central-1.amazonaws.com sts-fips.eu-central-1.api.aws
        us-gov-west-1 fips s3-fips.us-gov-west-1.amazonaws.com sts.us-gov-west-1.amazonaws.com
        us-gov-west-1 fips,dual s3-fips.dualstack.us-gov-west-1.amazonaws.com sts-fips.us-gov-west-1.api.aws
        cn-north-1 plain s3.cn-north-1.amazonaws.com.cn sts.cn-north-1.amazonaws.com.cn
        cn-north-1 dual s3.dualstack.cn-north-1.amazonaws.com.cn sts.cn-north-1.api.amazonwebservices.com.cn
        us-iso-east-1 dual s3.dualstack.us-iso-east-1.c2s.ic.gov sts.us-iso-east-1.api.aws.ic.gov
        us-isob-east-1 dual s3.dualstack.us-isob-east-1.sc2s.sgov.gov sts.us-isob-east-1.api.aws.scloud
        us-isof-south-1 fips s3-fips.us-isof-south-1.csp.hci.ic.gov sts-fips.us-isof-south-1.csp.hci.ic.gov
        eu-isoe-west-1 plain s3.eu-isoe-west-1.cloud.adc-e.uk sts.eu-isoe-west-1.cloud.adc-e.uk
        eusc-de-east-1 dual s3.dualstack.eusc-de-east-1.amazonaws.eu sts.eusc-de-east-1.api.amazonwebservices.eu";

    #[test]
    fn the_hosts_are_those_of_amazons_sdk() {
        for line in EXPECTED.lines() {
            let words = Vec::from_iter(line.split_whitespace());
            let variant =
                Variant { fips: words[1].contains("fips"), dual_stack: words[1].contains("dual") };
            for (service, host) in [(Service::S3, words[2]), (Service::Sts, words[3])] {
                assert_eq!(url(service, words[0], variant), format!("https://{host}"));
            }
        }
    }
}
