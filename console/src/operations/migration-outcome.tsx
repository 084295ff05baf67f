/** The result of a migration, from the definition that the instances have afterwards. */
import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { findFirst } from "../api/paging.ts";
import type { ProcessInstance } from "../api/types.ts";
import { count, many } from "../format.ts";
import { Failed, InstanceLink, Loading } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { Progress, useOperation } from "./progress.tsx";
import { definitionOf } from "./source-version.tsx";

/** The pause between refreshes for each chunk of keys, which costs three searches. */
const POLL_MS = 2_000;

/** Keys in one search: it is then counted exactly, and stays far below the API's limit on filter values. */
const KEYS_PER_SEARCH = 5_000;

function keyChunks(instances: readonly ProcessInstance[]): string[][] {
  return Array.from({ length: Math.ceil(instances.length / KEYS_PER_SEARCH) }, (_, at) =>
    instances
      .slice(at * KEYS_PER_SEARCH, (at + 1) * KEYS_PER_SEARCH)
      .map((it) => it.processInstanceKey),
  );
}

interface Props {
  /** The instances as they were before the migration, all of one definition. */
  instances: readonly ProcessInstance[];
  /** The key of the target definition. */
  target: string;
  /** The batch operation, if there is one. */
  operation?: string;
}

interface Outcome {
  migrated: number;
  /** Of the migrated ones. */
  withIncident: number;
  /** Instances that have another definition than the target. */
  left: number;
  /** One of the migrated instances. */
  example: ProcessInstance | undefined;
}

async function readOutcome(chunks: string[][], target: string, signal: AbortSignal) {
  const outcome: Outcome = { migrated: 0, withIncident: 0, left: 0, example: undefined };
  for (const keys of chunks) {
    const find = (more: object) =>
      findFirst(
        "process-instances",
        { filter: { processInstanceKey: { $in: keys }, ...more } },
        1,
        signal,
      );
    // The total does not change while the batch runs, so no instance is counted twice or missed.
    const [readable, migrated, withIncident] = await Promise.all([
      find({}),
      find({ processDefinitionKey: target }),
      find({ processDefinitionKey: target, hasIncident: true }),
    ]);
    outcome.migrated += migrated.page.totalItems;
    outcome.withIncident += withIncident.page.totalItems;
    outcome.left += readable.page.totalItems - migrated.page.totalItems;
    outcome.example ??= migrated.items[0];
  }
  return outcome;
}

export function MigrationOutcome({ operation, ...rest }: Props) {
  const canFollow = useAccess().can("BATCH:READ");
  if (operation === undefined) return <Counted {...rest} />;
  return (
    <>
      <Progress operation={operation} />
      {canFollow ? <AfterBatch operation={operation} {...rest} /> : <Counted {...rest} />}
    </>
  );
}

/** Counting while the batch runs would slow it down, and lag behind its progress bar. */
function AfterBatch({ operation, ...rest }: Required<Props>) {
  const state = useOperation(operation).data?.state ?? "CREATED";
  return state === "CREATED" || state === "ACTIVE" ? null : <Counted {...rest} isFinal />;
}

function Counted({ instances, target, isFinal = false }: Props & { isFinal?: boolean }) {
  const chunks = keyChunks(instances);
  const { data, error } = useQuery({
    queryKey: ["migration-outcome", target, chunks],
    queryFn: ({ signal }) => readOutcome(chunks, target, signal),
    refetchInterval: !isFinal && POLL_MS * chunks.length,
    gcTime: 0,
  });
  return (
    <>
      <Failed error={error} />
      {!data && !error && <Loading />}
      {data && <Summary outcome={data} total={instances.length} />}
    </>
  );
}

function Summary({ outcome, total }: { outcome: Outcome; total: number }) {
  const access = useAccess();
  const { migrated, withIncident, left, example } = outcome;
  const unknown = total - migrated - left;
  const style = migrated === total && withIncident === 0 ? "told" : "told warned";
  if (total === 1 && example) {
    return (
      <p class={style} role="status">
        <span>
          Migrated: <InstanceLink of={example} /> is now in {definitionOf(example)}. State:{" "}
          <State state={example.state} hasIncident={example.hasIncident} />
        </span>
      </p>
    );
  }
  return (
    <p class={style} role="status">
      <span>
        {count(migrated)} of {many(total, "instance")} migrated
        {example && (
          <>
            {" to "}
            <a
              href={address(["instances"], {
                process: example.processDefinitionId,
                version: String(example.processDefinitionVersion),
                tenant: access.tenantOf(example),
              })}
              target="_blank"
              rel="noreferrer"
            >
              {definitionOf(example)}
            </a>
          </>
        )}
        .{withIncident > 0 && ` ${many(withIncident, "of them has", "of them have")} an incident.`}
        {left > 0 && ` ${many(left, "is", "are")} not migrated.`}
        {unknown > 0 &&
          ` Unknown for ${count(unknown)}: deleted, or you may not read instances of the target process.`}
      </span>
    </p>
  );
}
