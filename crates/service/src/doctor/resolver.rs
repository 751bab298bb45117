//! Checks whether the packages' service can reach the machine's name server. Its unit blocks link-local addresses,
//! where clouds offer secrets, but some clouds also have their name server there.

use std::fs;
use std::net::Ipv4Addr;
use std::path::Path;

use super::finding::Findings;

const RESOLVERS: &str = "/etc/resolv.conf";

/// `service`: the unit's name, such as `ditto-operator`.
pub fn examine(findings: &mut Findings, service: &str) {
    if !Path::new(&format!("/usr/lib/systemd/system/{service}.service")).exists() {
        return;
    }
    let resolvers = fs::read_to_string(RESOLVERS).unwrap_or_default();
    let drop_ins = fs::read_dir(format!("/etc/systemd/system/{service}.service.d")).into_iter().flatten().flatten();
    let drop_ins: String = drop_ins.filter_map(|file| fs::read_to_string(file.path()).ok()).collect();
    check_name_servers(findings, service, &resolvers, &drop_ins);
}

fn check_name_servers(findings: &mut Findings, service: &str, resolvers: &str, drop_ins: &str) {
    let servers = resolvers.lines().filter_map(|line| line.trim().strip_prefix("nameserver"));
    let blocked = servers.filter_map(|server| server.trim().parse::<Ipv4Addr>().ok()).find(Ipv4Addr::is_link_local);
    if let Some(server) = blocked.filter(|server| !drop_ins.contains(&server.to_string())) {
        let detail =
            format!("the service may not ask this machine's name server, {server}: it finds no node by its name");
        let fix = format!(
            "`systemctl edit {service}`: write [Service] and IPAddressAllow={server}, each on a line; then restart it."
        );
        findings.warn("machine", "name server", detail, fix);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_server_that_the_unit_blocks_is_reported_until_it_is_allowed() {
        let found = |resolvers, drop_ins| {
            let mut findings = Findings::default();
            check_name_servers(&mut findings, "ditto-operator", resolvers, drop_ins);
            findings.list().len()
        };
        let cloud = "# by hand\nsearch internal\nnameserver 169.254.169.254\n";
        assert_eq!(found(cloud, ""), 1);
        assert_eq!(found(cloud, "[Service]\nIPAddressAllow=169.254.169.254\n"), 0);
        assert_eq!(found("nameserver 127.0.0.53\nnameserver fe80::1\n", ""), 0);
    }
}
