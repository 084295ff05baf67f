/** CSV export with variable columns. The server's CSV has none, so the browser joins them. */
import { useMutation } from "@tanstack/preact-query";
import { type Search, searchAll } from "../api/paging.ts";
import type { ProcessInstance, Variable } from "../api/types.ts";
import { count } from "../format.ts";
import { Failed } from "../parts/small.tsx";
import { csv } from "./csv.ts";
import { valuesOf } from "./shown.ts";

const ROWS_MAX = 100_000;
/** Instances whose variables are read in one search. */
const CHUNK = 500;

async function download(search: Search, names: readonly string[]): Promise<void> {
  const found = await searchAll<ProcessInstance>("/v2/process-instances/search", search, {
    max: ROWS_MAX + 1,
  });
  if (found.items.length > ROWS_MAX) {
    throw new Error(
      `A CSV with variables is limited to ${count(ROWS_MAX)} rows. Narrow the filter or remove the variable columns.`,
    );
  }
  const fields = Object.keys(found.items[0] ?? {}) as (keyof ProcessInstance)[];
  const parts = ["\ufeff", csv([[...fields, ...names.map((it) => `variables.${it}`)]])];
  for (let at = 0; at < found.items.length; at += CHUNK) {
    const instances = found.items.slice(at, at + CHUNK);
    const filter = {
      scopeKey: { $in: instances.map((it) => it.processInstanceKey) },
      name: { $in: names },
    };
    const variables = await searchAll<Variable>("/v2/variables/search?truncateValues=false", {
      filter,
    });
    const values = valuesOf(variables.items);
    const row = (it: ProcessInstance) => [
      ...fields.map((field) => cellOf(JSON.stringify(it[field]))),
      ...names.map((name) => cellOf(values.get(it.processInstanceKey)?.get(name))),
    ];
    parts.push(csv(instances.map(row)));
  }
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob(parts, { type: "text/csv" }));
  link.download = "process-instances.csv";
  link.click();
  URL.revokeObjectURL(link.href);
}

/** Strings lose their quotes, as in the server's CSV; other values stay JSON. */
function cellOf(json: string | undefined): string {
  if (json === undefined || json === "null") return "";
  return json.startsWith('"') ? JSON.parse(json) : json;
}

export function CsvWithVariables({ search, names }: { search: Search; names: readonly string[] }) {
  const run = useMutation({ mutationFn: () => download(search, names) });
  return (
    <>
      <button type="button" disabled={run.isPending} onClick={() => run.mutate()}>
        {run.isPending ? "Exporting…" : "CSV"}
      </button>
      <Failed error={run.error} />
    </>
  );
}
