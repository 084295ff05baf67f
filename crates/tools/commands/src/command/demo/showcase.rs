//! Orders that stand still when the demonstration is over: something to see in the console, and to repair.

use serde_json::json;
use skep_client::proto::CreateProcessInstanceRequest;
use skep_client::{Client, Options};

use super::orders::{Staff, Trouble};
use crate::failure::Failure;

/// What goes wrong, how often.
const TROUBLES: [(Trouble, u32); 3] =
    [(Trouble::Stock, 3), (Trouble::Card, 5), (Trouble::Parcel, 4)];

/// Starts them, and workers that go on with what is repaired.
pub(super) async fn start(address: &str) -> Result<Staff, Failure> {
    let client = Client::connect(address, Options::default()).await?;
    let staff = Staff::start(&client);
    let troubles = TROUBLES.iter().flat_map(|(trouble, count)| (0..*count).map(|_| *trouble));
    for (number, trouble) in (4_711..).zip(troubles) {
        // The load had numbers of its own, and messages for its orders may still wait.
        let order_id = format!("web-{number}");
        let variables = json!({
            "orderId": order_id, "number": ORDINARY, "total": 20 + number % 70, "trouble": trouble.name(),
        });
        let order = CreateProcessInstanceRequest::latest("order")
            .with_business_id(order_id)
            .with_variables(variables);
        client.create_process_instance(order).await?;
    }
    Ok(staff)
}

/// The number of an order that nothing else happens to.
const ORDINARY: u32 = 4;

/// How many there are, and how many of them have an incident.
pub(super) fn counts() -> (u32, u32) {
    let all = TROUBLES.iter().map(|(_, count)| count).sum();
    let stopped = TROUBLES.iter().filter(|(trouble, _)| *trouble != Trouble::Parcel);
    (all, stopped.map(|(_, count)| count).sum())
}
