//! Reserves loopback ports for servers whose address must be known before they start: cluster peers, servers that
//! restart on the same port, and other programs. Any other server binds port 0 and reports its address.
//!
//! Binding port 0 and releasing it is a race, because the kernel gives that port to other sockets too. These ports lie
//! below the ephemeral range, in blocks. A process locks a block by listening on its first port until it exits, and
//! hands out each of the other ports once. A block with a port in use is skipped, so a server that outlives the process
//! keeps its block. `console/test/ports.ts` follows the same protocol.
//!
//! *Never:* a dependency of a serving node.
#![forbid(unsafe_code)]

use std::hash::{BuildHasher, RandomState};
use std::io::{Error, ErrorKind, Result};
use std::net::{Ipv4Addr, SocketAddrV4, TcpListener};
use std::ops::Range;
use std::sync::{Mutex, PoisonError};

/// Below Skep's default of 26500, and below the ephemeral ports of Linux (from 32768) and macOS (from 49152).
const PORTS: Range<u16> = 10_240..26_368;

/// Ports of a block, including its lock.
const BLOCK_PORTS: u16 = 64;

const BLOCKS: u16 = (PORTS.end - PORTS.start) / BLOCK_PORTS;

/// The blocks of this process.
static LOCKED: Mutex<Vec<Block>> = Mutex::new(Vec::new());

struct Block {
    _lock: TcpListener,
    unused: Range<u16>,
}

impl Block {
    fn lock(first: u16) -> Result<Self> {
        let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let block = Self { _lock: bind(first)?, unused: first + 1..first + BLOCK_PORTS };
        block.unused.clone().try_for_each(|port| bind(port).map(drop))?;
        Ok(block)
    }

    /// Starts at a random block, so that the ports of a stopped local cluster are unlikely to be taken.
    fn lock_any() -> Result<Self> {
        let start = RandomState::new().hash_one(()) as u16 % BLOCKS;
        let mut last = Error::from(ErrorKind::AddrInUse);
        for index in (start..BLOCKS).chain(0..start) {
            match Self::lock(PORTS.start + index * BLOCK_PORTS) {
                Ok(block) => return Ok(block),
                Err(error) => last = error,
            }
        }
        let message = format!(
            "no {BLOCK_PORTS} consecutive loopback ports in {PORTS:?} are free ({last}); stop servers that use them"
        );
        Err(Error::new(last.kind(), message))
    }

    fn take(&mut self, count: u16) -> Option<u16> {
        let first = self.unused.start;
        (usize::from(count) <= self.unused.len()).then(|| {
            self.unused.start += count;
            first
        })
    }
}

/// Reserves `count` consecutive ports until this process exits, and returns the first.
///
/// # Errors
/// If no block is free, or `count` exceeds 63.
pub fn reserve(count: u16) -> Result<u16> {
    let mut locked = LOCKED.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(first) = locked.iter_mut().find_map(|block| block.take(count)) {
        return Ok(first);
    }
    let mut block = Block::lock_any()?;
    let first = block.take(count).ok_or_else(|| {
        let message =
            format!("cannot reserve {count} ports at once; ask for less than {BLOCK_PORTS}");
        Error::new(ErrorKind::InvalidInput, message)
    })?;
    locked.push(block);
    Ok(first)
}

/// Reserves one port. The address refuses connections until the caller starts a server on it.
///
/// # Errors
/// If no block is free.
pub fn address() -> Result<SocketAddrV4> {
    Ok(SocketAddrV4::new(Ipv4Addr::LOCALHOST, reserve(1)?))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn ports_are_distinct_and_free_across_blocks() {
        let mut seen = BTreeSet::new();
        for count in [1, 50, 20, BLOCK_PORTS - 1, 3] {
            let first = reserve(count).unwrap();
            for port in first..first + count {
                assert!(PORTS.contains(&port) && seen.insert(port), "{port}");
                TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
            }
        }
        assert_eq!(reserve(BLOCK_PORTS).unwrap_err().kind(), ErrorKind::InvalidInput);
    }

    #[test]
    fn a_block_is_taken_while_it_is_locked_or_a_server_uses_it() {
        let block = Block::lock_any().unwrap();
        let first = block.unused.start - 1;
        assert!(Block::lock(first).is_err());
        let _server = TcpListener::bind((Ipv4Addr::LOCALHOST, block.unused.end - 1)).unwrap();
        drop(block);
        assert!(Block::lock(first).is_err());
    }
}
