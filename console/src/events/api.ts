/** Searches of timers and buffered messages. Only the engine's state has them, so they are polled. */
import { type Search, usePaged } from "../api/paging.ts";
import type { BufferedMessage, Timer } from "../api/schema.ts";

const TIMERS_POLL_MS = 5_000;

/** Longer, because most searches of messages read the whole buffer. */
const MESSAGES_POLL_MS = 10_000;

export const useTimers = (search: Search) =>
  usePaged<Timer>(["changing", "timers"], "/v2/timers/search", search, {
    refetchInterval: TIMERS_POLL_MS,
  });

export const useMessages = (search: Search) =>
  usePaged<BufferedMessage>(["changing", "messages"], "/v2/buffered-messages/search", search, {
    refetchInterval: MESSAGES_POLL_MS,
  });
