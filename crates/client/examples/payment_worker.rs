//! Job worker for the `payment` task of the tutorial's checkout process.
#![allow(clippy::disallowed_methods, reason = "reads its address from the environment")]

use std::time::Duration;

use serde_json::{Value, json};
use skep_client::proto::ActivatedJob;
use skep_client::{Client, JobOutcome, Options, Worker};
use tokio::signal::unix::{SignalKind, signal};

#[derive(Debug, thiserror::Error)]
enum PaymentError {
    #[error("the amount exceeds the card's limit")]
    CardDeclined,
    #[error("unknown currency {0}")]
    UnknownCurrency(String),
}

/// Simulates a payment provider. A real one takes the order id as idempotency key.
async fn charge(order_id: &str, amount: f64, currency: &str) -> Result<String, PaymentError> {
    println!("charging order {order_id}");
    tokio::time::sleep(Duration::from_millis(500)).await;
    if !["EUR", "USD"].contains(&currency) {
        return Err(PaymentError::UnknownCurrency(currency.to_owned()));
    }
    if amount > 1000.0 {
        return Err(PaymentError::CardDeclined);
    }
    Ok(format!("R-{order_id}"))
}

async fn handle_payment(job: ActivatedJob) -> JobOutcome {
    let order: Value = serde_json::from_str(&job.variables).unwrap_or_default();
    let (Some(order_id), Some(amount), Some(currency)) =
        (order["orderId"].as_str(), order["amount"].as_f64(), order["currency"].as_str())
    else {
        return JobOutcome::fail("the order needs an orderId, an amount and a currency");
    };
    match charge(order_id, amount, currency).await {
        Ok(receipt) => JobOutcome::complete_with(json!({"receipt": receipt})),
        // A business outcome: the boundary event in the model catches it.
        Err(PaymentError::CardDeclined) => JobOutcome::error("CARD_DECLINED"),
        // A technical failure costs one retry. With none left, Skep raises an incident.
        Err(error) => JobOutcome::fail(error.to_string()),
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;

    let address = std::env::var("ZEEBE_ADDRESS").unwrap_or_else(|_| "127.0.0.1:26500".to_owned());
    let client = Client::connect(&address, Options::default()).await?;
    let worker = Worker::new(client, "payment")
        .with_job_timeout(Duration::from_secs(60))
        .start(handle_payment);
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    // Graceful shutdown: stop polling and wait for the running handlers.
    worker.stop().await;
    Ok(())
}
