//! Fault injection. `skep_env::fault` declares a fault itself: `F` is its `FaultStatus`.

use serde_json::Value;

responses! {
    /// `GET /actuator/chaos/faults`.
    pub struct Faults<F = Value> {
        pub node: Option<String>,
        pub faults: Vec<F>,
        pub ended: Vec<F>,
    }

    /// `DELETE /actuator/chaos/faults`.
    pub struct ClearedFaults<F = Value> {
        pub ended: Vec<F>,
    }

    /// `GET /actuator/chaos/points`.
    pub struct FaultTargets {
        pub node: String,
        pub points: Vec<CrashPoint>,
        pub commands: Vec<String>,
    }

    pub struct CrashPoint {
        pub name: String,
        pub place: String,
    }
}
