//! Business ids of instances, and what workers see of them.

use super::engine::Engine;
use super::*;

const PROCESS: &str = r#"<process id="p" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="a" sourceRef="start" targetRef="work"/>
    <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="pay"/></extensionElements></serviceTask>
    </process>"#;

#[tokio::test]
async fn a_worker_sees_the_one_that_an_instance_began_with_or_got() {
    let engine = Engine::with(PROCESS).await;
    engine.create(json!({"businessId": "order-1"})).await;
    assert_eq!(engine.job("pay", false).await.0["businessId"], "order-1");
    let instance = engine.create(json!({})).await;
    let assign = async |id| {
        engine
            .post(&format!("{instance}/business-id-assignment"), json!({"businessId": id}))
            .await
            .0
    };
    assert_eq!(assign("").await, 400);
    assert_eq!((assign("order-2").await, assign("order-2").await), (204, 204), "a retry");
    assert_eq!(assign("order-3").await, 409);
    assert_eq!(engine.job("pay", false).await.0["businessId"], "order-2");
    engine.create(json!({})).await;
    assert_eq!(engine.job("pay", false).await.0["businessId"], Value::Null);
    let nobody = "/v2/process-instances/2251799813999999/business-id-assignment";
    assert_eq!(engine.post(nobody, json!({"businessId": "x"})).await.0, 404);
}
