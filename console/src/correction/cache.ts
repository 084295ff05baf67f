/** Calls `load` once for each list of arguments. */
export function cached<A extends unknown[], T>(load: (...args: A) => T): (...args: A) => T {
  const results = new Map<string, T>();
  return (...args) => {
    const key = JSON.stringify(args);
    if (!results.has(key)) results.set(key, load(...args));
    return results.get(key) as T;
  };
}
