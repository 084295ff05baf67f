//! Three tenants use the same random model, with the same ids and names, in one cluster. Each has the events and
//! rejections that it has alone in the default tenant, apart from the values of keys. A record with the wrong
//! tenant is missing from one transcript, and so fails the test too.

mod client;
mod cluster;

use skep_random::{Chance, Model};

use self::client::Client;
use self::cluster::Cluster;

const TENANTS: [&str; 3] = ["", "red", "blue"];
/// In a round each tenant sends one request.
const ROUNDS: usize = 60;

/// Runs one seed, and returns how many lines of transcript it compared.
pub(crate) fn run(seed: u64) -> usize {
    let model = Model::new(seed);
    let client = |tenant_id, number: u64| Client::new(&model, tenant_id, seed * 3 + number);
    let together = drive(seed, (0..).zip(TENANTS).map(|(number, id)| client(id, number)).collect());
    for (number, shared) in (0..).zip(&together) {
        let alone = drive(seed, vec![client("", number)]).remove(0);
        let tenant = shared.tenant_id;
        for (at, (one, other)) in shared.transcript.iter().zip(&alone.transcript).enumerate() {
            assert_eq!(one, other, "seed {seed}, tenant '{tenant}', line {at}");
        }
        assert_eq!(
            shared.transcript.len(),
            alone.transcript.len(),
            "seed {seed}, tenant '{tenant}'"
        );
    }
    together.iter().map(|client| client.transcript.len()).sum()
}

/// Time, restarts and scaling depend on the seed alone, not on the clients.
fn drive(seed: u64, clients: Vec<Client<'_>>) -> Vec<Client<'_>> {
    let mut chance = Chance::new(!seed);
    let mut cluster = Cluster::new(chance.pick(&[1, 3]), clients);
    for _ in 0..ROUNDS {
        let (first, count) = (chance.below(TENANTS.len()), cluster.clients.len());
        for at in 0..count {
            cluster.request((first + at) % count);
        }
        match chance.below(40) {
            0 => cluster.scale(),
            1 => cluster.restart(),
            2..14 => cluster.advance(chance.pick(&[1_000, 60_000, 3_600_000])),
            _ => {}
        }
    }
    cluster.restart();
    cluster.clients
}
