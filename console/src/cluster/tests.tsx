/** Tests of builds that this engine runs: `skep testbench`. */

import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { address, changed, usePlace } from "../address.ts";
import { duration, fullMoment } from "../format.ts";
import { Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { Bars } from "./bars.tsx";
import { type Experiment, longest, type Test, tests } from "./testing.ts";

const COLUMNS: readonly Column<Test>[] = [
  {
    title: "Start date",
    cell: (it) => (
      <a href={changed({ test: it.processInstanceKey })}>
        <Time at={it.startDate} />
      </a>
    ),
  },
  { title: "Build", kind: "narrow", cell: (it) => it.build },
  {
    title: "Result",
    cell: (it) =>
      it.result === "" ? (
        <State state={it.state} hasIncident={it.hasIncident} />
      ) : (
        <State state={it.result === "PASSED" ? "COMPLETED" : "FAILED"} />
      ),
  },
  {
    title: "Experiments",
    kind: "wide",
    cell: ({ now, experiments }) =>
      now.length > 0
        ? `Running: ${now.join(", ")}`
        : experiments.length > 0 &&
          `${experiments.filter((it) => it.passed).length} of ${experiments.length} passed`,
  },
  {
    title: "Longest outage",
    kind: "narrow",
    cell: ({ experiments }) => experiments.length > 0 && duration(longest(experiments)),
  },
];

export function Tests() {
  const { query } = usePlace();
  const found = useQuery({
    queryKey: ["changing", "tests"],
    queryFn: ({ signal }) => tests(signal),
    enabled: useAccess().canProcess("READ_PROCESS_INSTANCE", "testbench"),
    refetchInterval: 5_000,
  });
  if (!found.data || found.data.length === 0) return null;
  const reported = found.data.filter((it) => it.experiments.length > 0).toReversed();
  const shown = found.data.find((it) => it.processInstanceKey === query.get("test"));
  return (
    <section class="sheet" aria-label="Testbench runs">
      <h2>Testbench runs</h2>
      <Table
        label="Testbench runs"
        rows={found.data}
        columns={COLUMNS}
        keyOf={(it) => it.processInstanceKey}
      />
      {reported.length > 1 && (
        <Bars
          title="Longest partition outage per run"
          bars={reported.map((it) => ({
            name: `${it.build}, ${fullMoment(it.startDate)}`,
            ms: longest(it.experiments),
            passed: it.result === "PASSED",
          }))}
        />
      )}
      {shown && <Report test={shown} />}
    </section>
  );
}

const EXPERIMENTS: readonly Column<Experiment>[] = [
  { title: "Experiment", kind: "wide", cell: (it) => <span title={it.title}>{it.title}</span> },
  {
    title: "Verdict",
    kind: "wide",
    cell: (it) => (
      <span class={it.passed ? "" : "bad"} title={it.verdict}>
        {it.verdict}
      </span>
    ),
  },
  { title: "Duration", kind: "number", cell: (it) => duration(it.tookMs) },
  { title: "Longest outage", kind: "number", cell: (it) => duration(it.waitMs) },
];

function Report({ test: { processInstanceKey, startDate, experiments } }: { test: Test }) {
  return (
    <div class="stack">
      <h3 class="padded">
        Run of <Time at={startDate} />{" "}
        <a href={address(["instances", processInstanceKey])}>Process instance</a>
      </h3>
      {experiments.length > 0 && (
        <Bars
          title="Longest partition outage per experiment"
          bars={experiments.map((it) => ({ name: it.title, ms: it.waitMs, passed: it.passed }))}
        />
      )}
      <Table
        label="Experiments of the run"
        rows={experiments}
        columns={EXPERIMENTS}
        keyOf={(it) => `${it.plan} ${experiments.indexOf(it)}`}
      />
    </div>
  );
}
