//! `zbchaos verify unchanged`: no leader has changed since `capture`.

use skep_terminal::failure::Failure;

use crate::zbchaos::context::Context;

pub(super) async fn run(context: &Context) -> Result<(), Failure> {
    let before = context.store()?.read().captured.ok_or_else(|| {
        Failure::Usage("nothing was captured: call `skep zbchaos capture` first".to_owned())
    })?;
    let now = context.topology().await?.leaders();
    if now != before.leaders {
        return Err(Failure::guided(
            8,
            format!("partitions were led by {:?}, and now by {now:?}", before.leaders),
            "A leader has changed since.",
        ));
    }
    context.info("Every partition is led by the broker that led it before.")
}
