//! Display names, and who may see them.

use skep_rest_model::console::PeopleQuery;

use super::*;
use crate::service::{Call, Operation, Protocol};

fn token(id: &str, claims: Value) -> Arc<Principal> {
    Arc::new(Principal { id: id.to_owned(), claims: Some(claims), ..Principal::default() })
}

impl Protected {
    /// Returns when the profile is stored.
    async fn log_in(&self, node: &RunningNode, id: &str, claims: Value) {
        if let Some(stored) = self.gateway.remember_person(&token(id, claims)) {
            stored.await.unwrap();
        }
        node.quiesce().await;
        self.ok("POST /users/search", json!({})).await;
    }

    /// The display names that a query finds for a caller.
    async fn people(&self, caller: &str, query: Value) -> Vec<String> {
        let mut extensions = http::Extensions::new();
        extensions.insert(user(caller));
        let call = Call::new(&self.gateway, Protocol::Rest, &extensions);
        let query: PeopleQuery = serde_json::from_value(query).unwrap();
        let people = call.authorize(Operation::GetCaller).unwrap().people(query).await.unwrap();
        people.items.into_iter().map(|it| it.display_name).collect()
    }
}

#[tokio::test]
async fn a_name_is_visible_only_within_the_tenants_of_its_person() {
    let node = broker().await;
    let api = Protected::start(node.clone()).await;
    let root = token("root", json!({}));
    for (tenant, members) in [("north", ["ann", "sub|1"]), ("south", ["sam", "sub|2"])] {
        api.create("tenant", tenant).await;
        for member in members {
            let endpoint = format!("PUT /tenants/{tenant}/users/{}", member.replace('|', "%7C"));
            assert_eq!(api.by(&root, &endpoint, Value::Null).await.0, 204);
        }
    }
    api.create("user", "ann").await;
    let grant = json!({
        "ownerId": "ann",
        "ownerType": "USER",
        "resourceId": "*",
        "resourceType": "PROCESS_DEFINITION",
        "permissionTypes": ["UPDATE_USER_TASK"],
    });
    api.ok("POST /authorizations", grant).await;
    api.log_in(&node, "sub|1", json!({"name": "Tom Clerk", "preferred_username": "tc"})).await;
    api.log_in(&node, "sub|2", json!({"name": "Tom South"})).await;
    // A token without these claims keeps them.
    api.log_in(&node, "sub|1", json!({})).await;

    let both = json!({"usernames": ["sub|1", "sub|2", "nobody"]});
    assert_eq!(api.people("ann", both.clone()).await, ["Tom Clerk"]);
    assert_eq!(api.people("sam", both.clone()).await, ["Tom South"]);
    assert_eq!(api.people("root", both).await, ["Tom Clerk", "Tom South"]);
    assert_eq!(api.people("root", json!({"tenantId": "south"})).await, [""; 0]);
    assert_eq!(api.people("ann", json!({"text": "TC"})).await, ["Tom Clerk"]);
    assert_eq!(api.people("ann", json!({"tenantId": "south"})).await, [""; 0]);
    assert_eq!(api.people("sam", json!({"text": "tom"})).await, [""; 0], "sam assigns no tasks");

    // A change of a membership needs no login.
    let south = json!({"usernames": ["sub|2"]});
    assert_eq!(api.by(&root, "PUT /tenants/north/users/sub%7C2", Value::Null).await.0, 204);
    assert_eq!(api.people("ann", south.clone()).await, ["Tom South"]);
    for tenant in ["north", "south"] {
        api.ok(&format!("DELETE /tenants/{tenant}/users/sub%7C2"), Value::Null).await;
    }
    assert_eq!(api.people("ann", south.clone()).await, [""; 0]);
    assert_eq!(api.people("sam", south.clone()).await, [""; 0]);
    assert_eq!(api.people("sub|2", south).await, ["Tom South"], "the own name needs no tenant");

    api.log_in(&node, "sub|1", json!({"name": "Tom Baker"})).await;
    assert_eq!(api.people("ann", json!({"text": "tom"})).await, ["Tom Baker"]);
    assert_eq!(api.by(&user("ann"), "DELETE /users/sub%7C1", Value::Null).await.0, 403);
    api.ok("DELETE /users/sub%7C1", Value::Null).await;
    assert_eq!(api.people("ann", json!({"text": "tom"})).await, [""; 0]);
    let members = api.ok("POST /tenants/north/users/search", json!({})).await;
    assert_eq!(column(&members, "username"), "ann sub|1", "forgetting a name revokes nothing");
}
