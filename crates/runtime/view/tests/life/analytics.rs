//! Analytics follow the history through restarts, rebuilds and retention, and count nothing twice.

use skep_view::analytics::AnalyticsQuery;

use super::*;

/// The definition of the instances of [`begun`], whose key is 0.
pub(super) fn deployed() -> Vec<(Key, Payload)> {
    let value = ProcessRecord { bpmn_process_id: "p".to_owned(), ..ProcessRecord::default() };
    vec![(0, Payload::Process(ProcessIntent::Created, value))]
}

pub(super) async fn ask(work: &Work, position: u64) -> ViewResponse {
    let query = AnalyticsQuery { definition: 0, from_ms: 0, to_ms: 100 * DAY_MS, step_ms: DAY_MS };
    let asked = ViewRequest { position, question: Some(ViewQuery::Analytics(query)) };
    work.view.ask(1, asked, position, PATIENCE).await
}

/// Started and completed instances, incidents, and the sum of the durations, as soon as the view serves them.
pub(super) async fn totals(work: &Work, position: u64) -> [i64; 4] {
    let mut answer = ask(work, position).await;
    while answer.problem.as_ref().is_some_and(|it| it.kind() == ProblemKind::Unavailable) {
        tokio::time::sleep(Duration::from_millis(10)).await;
        answer = ask(work, position).await;
    }
    assert_eq!(answer.problem, None);
    let process = answer.analytics.unwrap().process;
    let counts = process.counts;
    [counts.started, counts.completed, counts.incidents, process.durations.sum_ms()]
}

#[tokio::test(start_paused = true)]
async fn a_restart_and_a_rebuild_count_nothing_twice() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    let start = async || Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log).await;
    log.commit(10, [deployed(), begun(100, 0), begun(200, 0), begun(300, 0)].concat());
    let position = log.commit(17, completed(100));
    for _ in 0..2 {
        let work = start().await;
        assert_eq!(totals(&work, position).await, [3, 1, 3, 7]);
        assert!(!ask(&work, position).await.analytics.unwrap().is_incomplete);
        work.end().await;
    }

    // The view misses the end of 200, and so loses it. The state tells 300 once more.
    log.commit(20, [begun(400, 0), completed(200)].concat());
    log.purge(10, [begun(300, 0), begun(400, 0)].concat());
    let position = log.commit(40, completed(300));
    let work = start().await;
    assert_eq!(totals(&work, position).await, [3, 2, 3, 7 + 30]);
    assert!(ask(&work, position).await.analytics.unwrap().is_incomplete);
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn expired_instances_leave_the_analytics() {
    let log = Log::new();
    let work = Work::on(DatabaseLocation::Memory, &log).await;
    log.commit(10, [deployed(), begun(100, 0), begun(200, 0)].concat());
    let position = log.commit(15, completed(100));
    assert_eq!(totals(&work, position).await, [2, 1, 2, 5]);
    let position = work.expire(31 * DAY_MS);
    assert_only(&work, &[200]).await;
    assert_eq!(totals(&work, position).await, [1, 0, 1, 0]);
    assert_eq!(ask(&work, position).await.analytics.unwrap().history_since_ms, Some(15));
    work.end().await;
}
