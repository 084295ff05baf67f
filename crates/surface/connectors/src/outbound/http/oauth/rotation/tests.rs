use parking_lot::Mutex;

use super::*;
use crate::cluster::api::ApiError;

/// A cluster, and a token endpoint that accepts each refresh token once.
#[derive(Default)]
struct World {
    stored: Option<String>,
    outage: Option<Outage>,
    rotations: usize,
}

#[derive(Clone, Copy)]
enum Outage {
    Down,
    OldRelease,
    /// The next write is applied without a response.
    LostResponse,
}

type Shared = Arc<Mutex<World>>;

impl Store for Shared {
    async fn swap(
        &self,
        expected: Option<&str>,
        value: Option<&str>,
    ) -> Result<Option<String>, StateError> {
        tokio::task::yield_now().await;
        let (mut world, failed) = (self.lock(), StateError::Failed(ApiError::unavailable("down")));
        match world.outage {
            Some(Outage::Down) => return Err(failed),
            Some(Outage::OldRelease) => return Err(StateError::Unsupported),
            _ => {}
        }
        if world.stored.as_deref() == expected {
            world.stored = value.map(str::to_owned);
        }
        if value.is_some() && world.outage.take().is_some() {
            Err(failed)
        } else {
            Ok(world.stored.clone())
        }
    }
}

fn runtime(world: &Shared) -> Arc<Rotation<Shared>> {
    Arc::new(Rotation::new(world.clone(), Seal::new("t", "u", "c", "0"), "p".to_owned()))
}

fn issued(successor: Option<String>) -> Issued {
    Issued {
        access_token: AccessToken { value: "a".to_owned(), grant: String::new(), expiry_ms: 0 },
        successor,
    }
}

/// A refresh that takes this long, after which the cluster has this outage.
async fn refresh(
    runtime: &Arc<Rotation<Shared>>,
    takes: Duration,
    then: Option<Outage>,
) -> Result<(), String> {
    let spend = async |token: Option<String>| {
        let next = {
            let mut world = runtime.store.lock();
            assert_eq!(
                token.unwrap_or("0".to_owned()),
                world.rotations.to_string(),
                "a spent token"
            );
            world.rotations += 1;
            world.outage = then.or(world.outage);
            world.rotations.to_string()
        };
        sleep(takes).await;
        Ok(issued(Some(next)))
    };
    runtime.clone().refresh(|_| false, spend).await.map(drop).map_err(|it| it.message)
}

async fn quickly(runtime: &Arc<Rotation<Shared>>) {
    refresh(runtime, Duration::ZERO, None).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn runtimes_take_turns_however_slow_the_endpoint_is() {
    let world = Shared::default();
    let runtimes = [(); 4].map(|()| runtime(&world));
    let all = runtimes.iter().chain(&runtimes).map(|it| refresh(it, 3 * TOKEN_LEASE, None));
    futures::future::try_join_all(all).await.unwrap();
    assert_eq!(world.lock().rotations, 8);
}

#[tokio::test(start_paused = true)]
async fn an_outage_spends_no_token_and_loses_none() {
    let world = Shared::default();
    let first = runtime(&world);
    for outage in [Outage::Down, Outage::OldRelease, Outage::LostResponse] {
        refresh(&first, Duration::ZERO, Some(outage)).await.unwrap();
        world.lock().outage = None;
        quickly(&runtime(&world)).await;
    }
    world.lock().outage = Some(Outage::LostResponse);
    quickly(&first).await;
    world.lock().outage = Some(Outage::Down);
    assert!(refresh(&first, Duration::ZERO, None).await.unwrap_err().contains("was not used"));
    assert_eq!(world.lock().rotations, 7);
}

#[tokio::test(start_paused = true)]
async fn the_lease_of_a_crashed_runtime_ends() {
    let world = Shared::default();
    let crashing = runtime(&world).refresh(|_| false, |_| std::future::pending());
    assert!(tokio::time::timeout(TOKEN_LEASE, crashing).await.is_err());
    assert!(world.lock().stored.is_some());
    quickly(&runtime(&world)).await;
}

#[tokio::test(start_paused = true)]
async fn a_running_runtime_repairs_a_restored_token() {
    let world = Shared::default();
    let running = runtime(&world);
    quickly(&running).await;
    let backup = world.lock().stored.clone();
    quickly(&running).await;
    world.lock().stored = backup;
    quickly(&running).await;
    quickly(&runtime(&world)).await;
}

#[tokio::test(start_paused = true)]
async fn an_access_token_is_shared_and_a_static_refresh_token_leaves_nothing() {
    let world = Shared::default();
    assert!(runtime(&world).refresh(|_| true, async |_| Ok(issued(None))).await.is_ok());
    assert_eq!(world.lock().stored, None);
    quickly(&runtime(&world)).await;
    let shared =
        runtime(&world).refresh(|_| true, async |_| Err("a needless rotation".into())).await;
    assert!(shared.is_ok_and(|(_, was_stored)| was_stored));
}
