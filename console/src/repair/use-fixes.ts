/** The draft of the variables that are set before a retry. */
import { useQuery } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import type { CurrentValues } from "./current-values.ts";
import { type Converted, convert, defaultType, type ValueType } from "./typed-value.ts";

export interface Fix {
  name: string;
  text: string;
  /** Set once the user has chosen a type. */
  chosen?: ValueType;
}

export interface FixRow extends Fix {
  /** The distinct current values, once they are known. */
  current: readonly string[] | undefined;
  type: ValueType | undefined;
  /** Absent while the text is empty or the type is unknown. */
  value: Converted | undefined;
}

export type FixDraft = ReturnType<typeof useFixes>;

export function useFixes(source: CurrentValues, initialNames: readonly string[] = []) {
  const [fixes, setFixes] = useState<Fix[]>(initialNames.map((name) => ({ name, text: "" })));
  const names = fixes.map((it) => it.name.trim()).filter((it) => it !== "");
  const stored = useQuery({
    queryKey: [...source.queryKey, names],
    queryFn: async ({ signal }) =>
      new Map(
        await Promise.all(names.map(async (it) => [it, await source.read(it, signal)] as const)),
      ),
    // Values are looked up by name, so the other rows keep theirs while one name is typed.
    placeholderData: (before) => before,
    enabled: names.length > 0,
    gcTime: 0,
  });
  const rows = fixes.map((fix): FixRow => {
    const name = fix.name.trim();
    const current = stored.data?.get(name);
    const type = fix.chosen ?? (current && defaultType(fix.text, current));
    const row = { ...fix, current, type, value: undefined };
    if (fix.text.trim() === "") return row;
    if (name === "") return { ...row, value: { fault: "Enter the variable's name." } };
    if (names.indexOf(name) !== names.lastIndexOf(name)) {
      return { ...row, value: { fault: `${name} is listed twice.` } };
    }
    return current || type ? { ...row, value: convert(fix.text, type) } : row;
  });
  return {
    rows,
    error: stored.error,
    caveat: source.caveat,
    /** Names with JSON texts. Rows without a value are left out. */
    variables: rows.flatMap(({ name, value }) =>
      value?.json ? [[name.trim(), value.json] as const] : [],
    ),
    isValid: rows.every((it) => it.text.trim() === "" || it.value?.json !== undefined),
    add: () => setFixes((all) => [...all, { name: "", text: "" }]),
    change: (at: number, fix: Partial<Fix>) =>
      setFixes((all) => all.map((it, other) => (other === at ? { ...it, ...fix } : it))),
  };
}
