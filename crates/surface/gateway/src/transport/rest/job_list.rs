//! The response of a job activation, which grows with each delivery.
//!
//! Its text is that of `skep_rest_model::jobs::ActivatedJobs`. The variables of a job are converted directly into it.

use serde::Serialize;
use skep_broker_api::ActivatedJob as Job;
use skep_feel::MsgpackError;
use skep_feel::msgpack::JsonCache;
use skep_rest_model::jobs::MemberWriter;

use super::job_records::activated_job;
use crate::error::Result;
use crate::json::{append_to, corrupt_document};

const START: &[u8] = br#"{"jobs":["#;

/// The usual size of a job's JSON without its variables.
const FIELDS_BYTES: usize = 768;

/// A response that jobs are appended to.
#[derive(Default)]
pub(super) struct JobList(Vec<u8>);

impl JobList {
    /// Fails if stored variables are corrupt.
    pub(super) fn extend(&mut self, jobs: &[Job]) -> Result<()> {
        let json = &mut self.0;
        // Variables grow by about a quarter.
        json.reserve(jobs.iter().map(|it| FIELDS_BYTES + it.variables.len() / 4 * 5).sum());
        let mut cache = JsonCache::new(jobs.len());
        for job in jobs {
            json.extend_from_slice(if json.is_empty() { START } else { b"," });
            let start = json.len();
            let mut members = Members { json, cache: &mut cache, result: Ok(()) };
            activated_job(job, Variables(&job.variables)).write_members(&mut members);
            members.result.map_err(corrupt_document)?;
            // The first member has a brace in place of its comma.
            json[start] = b'{';
            json.push(b'}');
        }
        Ok(())
    }

    /// The bytes so far.
    pub(super) fn len(&self) -> usize {
        self.0.len().max(START.len())
    }

    pub(super) fn end(mut self) -> Vec<u8> {
        if self.0.is_empty() {
            self.0.extend_from_slice(START);
        }
        self.0.extend_from_slice(b"]}");
        self.0
    }
}

/// Appends the members of one job.
struct Members<'a, 'jobs> {
    json: &'a mut Vec<u8>,
    cache: &'a mut JsonCache<'jobs>,
    result: Result<(), MsgpackError>,
}

impl<T: Serialize> MemberWriter<T> for Members<'_, '_> {
    /// Inlined, so that the constant prefix is copied without a call.
    #[inline(always)]
    fn member(&mut self, prefix: &'static str, value: &T) {
        self.json.extend_from_slice(prefix.as_bytes());
        append_to(self.json, value).expect("only MessagePack can fail to serialize");
    }
}

/// MessagePack that goes through the cache of its delivery.
#[derive(Default)]
struct Variables<'jobs>(&'jobs [u8]);

impl<'jobs> MemberWriter<Variables<'jobs>> for Members<'_, 'jobs> {
    fn member(&mut self, prefix: &'static str, variables: &Variables<'jobs>) {
        self.json.extend_from_slice(prefix.as_bytes());
        self.result = self.cache.append(variables.0, self.json);
    }
}

#[cfg(test)]
mod tests {
    use skep_protocol::Header;
    use skep_rest_model::jobs::{ActivatedJob, ActivatedJobs};

    use super::super::job_records::Headers;
    use super::*;
    use crate::error::ErrorKind;
    use crate::json::{Json, MessagePack};
    use crate::testing::job;

    fn model(job: &Job) -> ActivatedJob<'_, MessagePack<'_>, Headers<'_>> {
        activated_job(job, MessagePack(&job.variables))
    }

    #[test]
    fn the_text_is_that_of_the_model() {
        let mut full = job(2);
        for text in [
            &mut full.job.job_type,
            &mut full.job.bpmn_process_id,
            &mut full.job.tenant_id,
            &mut full.job.business_id,
            &mut full.job.lease_token,
        ] {
            text.push_str("\"ä\\\n\u{1}");
        }
        full.job.headers.push(Header { key: "\t".to_owned(), value: String::new() });
        full.job.tags = vec!["a".to_owned(), "b".to_owned()];
        full.job.priority = -7;
        full.user_task = Some(Box::default());
        let mut empty = job(3);
        (empty.job, empty.variables) = Default::default();
        let all = [job(1), full, empty];
        for count in 0..=all.len() {
            let mut list = JobList::default();
            all[..count].chunks(2).for_each(|delivery| list.extend(delivery).unwrap());
            let jobs: Vec<_> = all[..count].iter().map(model).collect();
            let expected = Json::of(&ActivatedJobs { jobs }).into_string();
            assert_eq!(list.len() + "]}".len(), expected.len());
            assert_eq!(String::from_utf8(list.end()).unwrap(), expected);
        }
    }

    #[test]
    fn corrupt_variables_are_an_internal_error() {
        let mut corrupt = job(1);
        corrupt.variables.truncate(2);
        let error = JobList::default().extend(&[corrupt]).unwrap_err();
        assert_eq!(error.kind, ErrorKind::Internal);
        assert!(error.message.starts_with("the stored document is corrupt"), "{error}");
    }
}
