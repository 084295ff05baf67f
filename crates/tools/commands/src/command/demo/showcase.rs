//! Orders that stay blocked after the demo, for users to inspect and repair in the console.

use serde_json::json;
use skep_client::proto::CreateProcessInstanceRequest;
use skep_client::{Client, Options};

use super::orders::{Fault, Workers};
use crate::failure::Failure;

/// The number of orders with each fault.
const FAULTS: [(Fault, u32); 3] = [(Fault::Stock, 3), (Fault::Card, 5), (Fault::Parcel, 4)];

/// Creates the orders, and starts the workers that continue them after a repair.
pub(super) async fn start(address: &str) -> Result<Workers, Failure> {
    let client = Client::connect(address, Options::default()).await?;
    let workers = Workers::start(&client, &Default::default());
    let faults = FAULTS.iter().flat_map(|(fault, count)| (0..*count).map(|_| *fault));
    for (number, fault) in (4_711..).zip(faults) {
        // The IDs differ from those of the load, whose messages may still be buffered.
        let order_id = format!("web-{number}");
        let variables = json!({
            "orderId": order_id, "number": ORDINARY, "total": 20 + number % 70, "trouble": fault.name(),
        });
        let order = CreateProcessInstanceRequest::latest("order")
            .with_business_id(order_id)
            .with_variables(variables);
        client.create_process_instance(order).await?;
    }
    Ok(workers)
}

/// An order number that triggers none of the load's special cases.
const ORDINARY: u32 = 4;

/// The number of these orders, and of those with an incident.
pub(super) fn counts() -> (u32, u32) {
    let all = FAULTS.iter().map(|(_, count)| count).sum();
    let stopped = FAULTS.iter().filter(|(fault, _)| *fault != Fault::Parcel);
    (all, stopped.map(|(_, count)| count).sum())
}
