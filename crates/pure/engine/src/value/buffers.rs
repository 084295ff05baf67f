//! Copies of records into buffers that earlier records have left. Such memory is in the CPU's cache; that of the allocator
//! seldom is.

use skep_protocol::{JobRecord, Payload};

use crate::limits::{RECYCLED_RECORDS_MAX, RECYCLED_STRING_BYTES_MAX};

/// Buffers for the ids that most records repeat.
#[derive(Debug, Default)]
pub(crate) struct StringPool(Vec<String>);

impl StringPool {
    /// A copy of a text, without an allocation if the pool has a buffer.
    #[inline]
    pub(crate) fn copy(&mut self, text: &str) -> String {
        refill(self.take(), text)
    }

    #[inline]
    pub(crate) fn copy_job(&mut self, job: &JobRecord) -> JobRecord {
        job.clone_into_buffers(std::array::from_fn(|_| self.take()), refill)
    }

    #[inline]
    fn take(&mut self) -> String {
        self.0.pop().unwrap_or_default()
    }

    #[inline]
    pub(crate) fn give(&mut self, text: &mut String) {
        if self.0.len() < RECYCLED_RECORDS_MAX
            && (1..=RECYCLED_STRING_BYTES_MAX).contains(&text.capacity())
        {
            self.0.push(std::mem::take(text));
        }
    }

    /// Takes the buffers of a payload that is about to be dropped.
    #[inline]
    pub(crate) fn recycle(&mut self, payload: &mut Payload) {
        match payload {
            Payload::ProcessInstance(_, value) => {
                self.give(&mut value.bpmn_process_id);
                self.give(&mut value.element_id);
            }
            Payload::Variable(_, value) => self.give(&mut value.bpmn_process_id),
            Payload::Job(_, value) => value.buffers().into_iter().for_each(|it| self.give(it)),
            _ => {}
        }
    }
}

/// A copy of a text in this buffer.
#[inline]
pub(crate) fn refill(mut buffer: String, text: &str) -> String {
    if buffer.capacity() < text.len() || buffer.capacity() > RECYCLED_STRING_BYTES_MAX {
        return text.to_owned();
    }
    buffer.clear();
    buffer.push_str(text);
    buffer
}

/// A copy of a text that is mostly empty. `clone` is a call even then.
#[inline(always)]
pub(crate) fn rare_text(text: &str) -> String {
    if text.is_empty() { String::new() } else { text.to_owned() }
}

/// The same for a list.
#[inline(always)]
pub(crate) fn rare_list<T: Clone>(items: &[T]) -> Vec<T> {
    if items.is_empty() { Vec::new() } else { items.to_vec() }
}

#[cfg(test)]
mod tests {
    use skep_protocol::{Header, JobIntent};

    use super::*;

    #[test]
    fn a_pool_reuses_a_bounded_number_of_small_buffers() {
        let mut pool = StringPool::default();
        pool.give(&mut "x".repeat(RECYCLED_STRING_BYTES_MAX + 1));
        pool.give(&mut String::new());
        assert!(pool.0.is_empty());
        (0..=RECYCLED_RECORDS_MAX).for_each(|_| pool.give(&mut "an earlier id".to_owned()));
        assert_eq!(pool.0.len(), RECYCLED_RECORDS_MAX);
        let copy = pool.copy("id");
        assert_eq!((copy.as_str(), copy.capacity()), ("id", 13));
    }

    #[test]
    fn a_copy_of_a_job_equals_it_whatever_the_buffers_held() {
        let full = JobRecord {
            job_type: "type".to_owned(),
            element_id: "e".repeat(RECYCLED_STRING_BYTES_MAX + 1),
            bpmn_process_id: "a longer process id".to_owned(),
            worker: "worker".to_owned(),
            headers: vec![Header::default()],
            retries: 3,
            variables: bytes::Bytes::from_static(b"\x80"),
            error_message: "message".to_owned(),
            error_code: "code".to_owned(),
            tenant_id: "tenant".to_owned(),
            result: Some(Box::default()),
            tags: vec!["tag".to_owned()],
            lease_token: "lease".to_owned(),
            business_id: "business".to_owned(),
            secrets: Some(Box::default()),
            precondition: Some(Box::default()),
            ..JobRecord::default()
        };
        let mut pool = StringPool::default();
        for job in [&full, &full, &JobRecord::default(), &full] {
            let copy = pool.copy_job(job);
            assert_eq!(&copy, job);
            pool.recycle(&mut Payload::Job(JobIntent::Created, copy));
        }
    }
}
