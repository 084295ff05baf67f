/** Batches the lookups that one render starts. */

/** Returns a function that loads one key. Keys of the same task share calls of `load`, of at most `max` keys each. */
export function batched<T>(
  load: (keys: string[]) => Promise<ReadonlyMap<string, T>>,
  max: number,
): (key: string) => Promise<T | undefined> {
  let open: { keys: Set<string>; result: Promise<ReadonlyMap<string, T>> } | undefined;
  return async (key) => {
    if (!open || open.keys.size >= max) {
      const keys = new Set<string>();
      const result = new Promise((resolve) => setTimeout(resolve)).then(() => {
        if (open?.keys === keys) open = undefined;
        return load([...keys]);
      });
      open = { keys, result };
    }
    open.keys.add(key);
    return (await open.result).get(key);
  };
}
