//! Random changes of identity data over a few ids, so that they collide and cascade.

use skep_protocol::{EntityType, IdentityIntent, IdentityRecord, NO_KEY, PasswordHash, Payload};
use skep_random::Chance;

use super::client::{Ask, Client};

/// Commands of one action.
const COMMANDS: usize = 6;

pub(super) async fn change(client: &Client, chance: &mut Chance) {
    for _ in 0..COMMANDS {
        let payload = command(chance);
        client.submit(chance, Ask::other(1, NO_KEY, payload)).await;
    }
}

fn command(chance: &mut Chance) -> Payload {
    use EntityType::{Authorization, Group, Role, Tenant, User};
    use IdentityIntent::{AddEntity, Create, Delete, RemoveEntity, Update};
    let id = chance.pick(&["a", "a", "b"]);
    let entity = IdentityRecord::entity(chance.pick(&[User, Group, Role, Tenant]), id);
    let member = chance.pick(&[User, Group, EntityType::Client]);
    let intent =
        chance.pick(&[Create, Create, Create, Update, Delete, AddEntity, AddEntity, RemoveEntity]);
    let row = match intent {
        AddEntity | RemoveEntity => entity.with_member(member, "a"),
        Create if chance.percent(25) => IdentityRecord {
            resource_type: "MESSAGE".to_owned(),
            resource_id: id.to_owned(),
            permission_types: vec!["CREATE".to_owned()],
            ..IdentityRecord::entity(Authorization, "").with_member(member, "a")
        },
        _ => IdentityRecord {
            name: chance.below(1_000).to_string(),
            password_hash: PasswordHash { phc: "hash".to_owned() },
            ..entity
        },
    };
    Payload::of_identity(intent, row)
}
