/** Of the six connections that a browser opens to a host, this leaves some for the page. */
const CONCURRENCY = 4;

/** Works on a few items at a time, and starts no more once `stop` is aborted or one has failed. */
export async function forEach<T>(
  items: readonly T[],
  stop: AbortSignal,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const queue = items.toReversed();
  const worker = async () => {
    try {
      for (let it = queue.pop(); it && !stop.aborted; it = queue.pop()) await work(it);
    } finally {
      queue.length = 0;
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, worker));
}
