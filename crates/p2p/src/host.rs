//! What a node needs from its machine: ports of its own, and a name server if it dials names.

use std::io;
use std::net::TcpListener;

use libp2p::Multiaddr;
use libp2p::multiaddr::Protocol;

use crate::address::ip_address;
use crate::config::P2pConfig;

/// A bootstrap node has a DNS name, and the machine has no name server.
#[derive(Debug, thiserror::Error)]
#[error("{address} (p2p.bootstrap) needs a name server, and /etc/resolv.conf gives none: {cause}")]
pub struct NoNameServer {
    address: Multiaddr,
    cause: io::Error,
}

/// Whether the machine has a name server.
///
/// # Errors
/// When it has none, and a bootstrap node needs one. The settings are read only once, so the node must start again.
pub fn has_name_server(config: &P2pConfig) -> Result<bool, NoNameServer> {
    match libp2p::dns::tokio::Transport::system(()) {
        Ok(_) => Ok(true),
        Err(cause) => match config.bootstrap.iter().find(|address| ip_address(address).is_none()) {
            Some(address) => Err(NoNameServer { address: address.clone(), cause }),
            None => Ok(false),
        },
    }
}

/// Whether another socket listens on this TCP address. libp2p sets `SO_REUSEPORT`, so its own bind succeeds beside
/// another node of the same user, and the kernel then divides the connections between the two.
pub(super) fn is_in_use(address: &Multiaddr) -> bool {
    let Some(ip) = ip_address(address) else { return false };
    let Some(Protocol::Tcp(port)) = address.iter().nth(1) else { return false };
    TcpListener::bind((ip, port)).is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse)
}

#[cfg(test)]
mod tests {
    use libp2p::identity::Keypair;

    use super::*;
    use crate::auth::Realm;
    use crate::behaviour;

    #[tokio::test]
    async fn a_node_without_a_name_server_listens_and_its_port_is_in_use() {
        let port = ditto_daemon::ports::free_port().unwrap();
        let address: Multiaddr = format!("/ip4/127.0.0.1/tcp/{port}").parse().unwrap();
        assert!(!is_in_use(&address));
        let realm = Realm { network: "test".to_owned(), chain_id: 1 };
        let mut swarm = behaviour::build(&P2pConfig::default(), &realm, Keypair::generate_ed25519(), false).unwrap();
        swarm.listen_on(address.clone()).unwrap();
        assert!(is_in_use(&address));
    }
}
