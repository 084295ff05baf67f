/** An element whose results are wrong. The editor carries it from a replay to the deployment. */
import type { Query } from "../address.ts";

export interface Subject {
  process: string;
  /** The version in which it went wrong. */
  version: number;
  element: string;
  /** The element's name. */
  name: string;
  tenant?: string | undefined;
}

export const subjectQuery = (subject: Subject): Query => ({ correct: JSON.stringify(subject) });

export function subjectIn(query: URLSearchParams): Subject | undefined {
  try {
    const it = JSON.parse(query.get("correct") ?? "");
    const hasTexts = [it.process, it.element, it.name, it.tenant ?? ""].every(
      (text) => typeof text === "string",
    );
    return hasTexts && Number.isInteger(it.version) ? it : undefined;
  } catch {
    return undefined;
  }
}
