/** What somebody means who types into the search field: a key, `name = value`, or a business id. */
import { looksLikeCondition } from "./condition.ts";

export type Meaning =
  | { kind: "key"; key: string }
  | { kind: "decision"; key: string }
  | { kind: "variable"; where: string }
  | { kind: "business"; id: string };

/** Keys have a partition in their upper bits: none is shorter. */
const KEY = /^\d{15,19}$/;

export function meaning(text: string): Meaning | undefined {
  const typed = text.trim();
  if (typed === "") return undefined;
  if (KEY.test(typed)) return { kind: "key", key: typed };
  if (/^\d{15,19}-\d+$/.test(typed)) return { kind: "decision", key: typed };
  return looksLikeCondition(typed)
    ? { kind: "variable", where: typed }
    : { kind: "business", id: typed };
}
