//! Orders that stay blocked after the demo, and refunds that wait for a review, for users to work on in the console.

use serde_json::json;
use skep_client::proto::{CreateProcessInstanceRequest, DeployResourceRequest};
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
    request_refunds(&client).await?;
    Ok(workers)
}

/// The customer, the amount and the reason of each refund.
const REFUNDS: [(&str, f64, &str); 3] = [
    ("Customer 1042", 49.9, "Arrived damaged"),
    ("Customer 2317", 84.0, "Wrong size"),
    ("Customer 3580", 119.5, "Ordered twice"),
];

/// Each waits at a user task with a form.
async fn request_refunds(client: &Client) -> Result<(), Failure> {
    let deployment = DeployResourceRequest::default()
        .with_resource("refund.form", include_str!("../../../../../../models/refund/refund.form"))
        .with_resource("refund.bpmn", include_str!("../../../../../../models/refund/refund.bpmn"));
    client.deploy_resource(deployment).await?;
    for (number, (customer, amount, reason)) in (4_701..).zip(REFUNDS) {
        let refund = CreateProcessInstanceRequest::latest("refund")
            .with_business_id(format!("refund-{number}"))
            .with_variables(json!({"customer": customer, "amount": amount, "reason": reason}));
        client.create_process_instance(refund).await?;
    }
    Ok(())
}

/// An order number that triggers none of the load's special cases.
const ORDINARY: u32 = 4;

/// The number of these orders, and of those with an incident.
pub(super) fn counts() -> (u32, u32) {
    let all = FAULTS.iter().map(|(_, count)| count).sum();
    let stopped = FAULTS.iter().filter(|(fault, _)| *fault != Fault::Parcel);
    (all, stopped.map(|(_, count)| count).sum())
}
