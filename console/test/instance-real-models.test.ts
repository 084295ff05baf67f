/** The failed element of the largest public models is readable without zooming. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { expect, it } from "vitest";
import { appearance, SOON, shapeOf } from "./instance-page.ts";
import { api, deploy, type Started, search } from "./server.ts";
import { session } from "./session.ts";

const at = session("real-");
const FOLDER = new URL("../../../shared/models/", import.meta.url);
const LARGEST = 5;
/** The smallest text of the console has 12 px; a diagram may be scaled down a little to show all of it. */
const READABLE_PX = 11;

const size = (name: string) => statSync(new URL(name, FOLDER)).size;
const files = (existsSync(FOLDER) ? readdirSync(FOLDER) : [])
  .filter((it) => it.endsWith(".bpmn"))
  .sort((one, other) => size(other) - size(one))
  .slice(0, LARGEST);

if (files.length === 0) {
  console.warn(`SKIPPED: the public models are not in ${FOLDER.pathname}`);
  it.skip("shows the failed element of the largest public models", () => {});
}

/** The service tasks of a model, those farthest from the diagram's top left corner first. */
function serviceTasks(xml: string): string[] {
  const distance = (id: string) => {
    const [, x, y] =
      new RegExp(`bpmnElement="${id}"[^>]*>\\s*<dc:Bounds x="(.+?)" y="(.+?)"`).exec(xml) ?? [];
    return Number(x) + Number(y);
  };
  const ids = [...xml.matchAll(/<bpmn:serviceTask id="(.+?)"/g)].map(([, id]) => id ?? "");
  return ids.sort((one, other) => distance(other) - distance(one));
}

/** Starts an instance at the first task that allows it, which one inside a multi-instance activity does not. */
async function startAt(processDefinitionId: string, tasks: string[]): Promise<Started> {
  const [elementId, ...others] = tasks;
  return api<Started>("/v2/process-instances", {
    processDefinitionId,
    startInstructions: [{ elementId }],
  }).catch((error: Error) => {
    if (others.length === 0 || !error.message.includes("multi-instance")) throw error;
    return startAt(processDefinitionId, others);
  });
}

it.each(files)(
  "opens %s with its failed element in view, and locates it at a readable size",
  async (file) => {
    // The prefix lets the session cancel the instance.
    const original = readFileSync(new URL(file, FOLDER), "utf8");
    const id = /<bpmn:process id="(.+?)"/.exec(original)?.[1];
    const xml = original.replace(
      new RegExp(`( (?:id|bpmnElement|processRef)=")${id}"`, "g"),
      `$1real-${id}"`,
    );
    await deploy({ [file]: xml });
    const { processInstanceKey } = await startAt(`real-${id}`, serviceTasks(xml));
    // Without a job, the task has already failed for want of a variable.
    const [job] = await search("jobs", { processInstanceKey });
    if (job)
      await api(`/v2/jobs/${job.jobKey}/failure`, { retries: 0, errorMessage: "Unavailable" });
    const incidents = await search("incidents", { processInstanceKey, state: "ACTIVE" });
    expect(incidents).toHaveLength(1);
    const failed = incidents[0]?.elementId ?? "";

    const me = await at(`/instances/${processInstanceKey}`);
    await expect
      .poll(() => shapeOf(me, failed).getAttribute("class"), SOON)
      .toContain("has-incident");
    await me.settled();
    expect((await appearance(me, failed)).isInView).toBe(true);
    await me.press(/^Locate/);
    await me.settled();
    const { isInView, fontPx } = await appearance(me, failed);
    expect(isInView).toBe(true);
    expect(fontPx).toBeGreaterThanOrEqual(READABLE_PX);
  },
);
