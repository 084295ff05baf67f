/** Cause, fix, retry, and what came of it. */

import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { isDeleted, useVersions } from "../api/ask.ts";
import { call, callForText, post, Raw } from "../api/client.ts";
import type { Incident, InstancePage } from "../api/types.ts";
import { SaveError } from "../conflicts/notice.tsx";
import type { Resolution } from "../conflicts/resolver.ts";
import { words } from "../format.ts";
import { pathText, usePaths } from "../instance/scopes.ts";
import { selecting } from "../instance/selection.ts";
import { setVariables } from "../instance/variable-editor.tsx";
import { children, fault, member, object } from "../json.ts";
import type { Model } from "../model/model.ts";
import { ACTIONS, type Action, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { Dialog } from "../parts/dialog.tsx";
import { Form } from "../parts/form.tsx";
import { Button, Failed, Time } from "../parts/small.tsx";
import { causeOf } from "./cause.ts";
import { valuesAt } from "./current-values.ts";
import { Fixes } from "./fixes.tsx";
import { type ItemEdits, Items, saveItems } from "./items.tsx";
import { incidentKeys, isOpen, outcomeOf } from "./outcome.ts";
import { OutcomeLine } from "./outcome-line.tsx";
import { useFixes } from "./use-fixes.ts";

interface Props {
  page: InstancePage;
  incident: Incident;
  model: Model | undefined;
  onClose: () => void;
}

/** A job that used up its retries gets one more. */
const RETRIES = 1;

export function RepairDrawer({ page, incident, model, onClose }: Props) {
  const access = useAccess();
  const client = useQueryClient();
  const cause = useMemo(
    () => causeOf(incident.errorMessage, page.variables.items),
    [incident, page.variables.items],
  );
  const fixes = useFixes(
    valuesAt(incident),
    cause.missing.map((it) => it.name),
  );
  const [retries, setRetries] = useState(RETRIES);
  const { variables } = fixes;
  const paths = usePaths(incident.processInstanceKey, [incident.elementInstanceKey], model);
  const path = paths.data?.[incident.elementInstanceKey] ?? [];
  const [itemEdits, setItemEdits] = useState<ItemEdits>({});
  const items = Object.values(itemEdits).filter((it) => it !== undefined);
  const isValid = fixes.isValid && items.every((it) => !fault(it.text));

  const retry = useMutation({
    mutationFn: async (resolution: Resolution | undefined) => {
      const known = incidentKeys(page);
      await saveItems(items, resolution);
      if (variables.length > 0)
        await setVariables(incident.elementInstanceKey, variables, "nearest");
      if (incident.jobKey)
        await call("PATCH", `/v2/jobs/${incident.jobKey}`, { body: { changeset: { retries } } });
      await post(`/v2/incidents/${incident.incidentKey}/resolution`);
      await client.invalidateQueries({ queryKey: ["changing"] });
      return known;
    },
  });
  const outcome = retry.data && outcomeOf(incident, retry.data, page);
  const isDone = !isOpen(incident);
  const element = model?.elements.get(incident.elementId);
  return (
    <Dialog title={`Repair ${element?.name ?? incident.elementId}`} onClose={onClose} isDrawer>
      <Form
        onSubmit={() => {
          if (isValid) retry.mutate(undefined);
        }}
      >
        <Step number={1} title="Cause">
          <p>
            <b>{words(incident.errorType)}</b> <span class="quiet">since</span>{" "}
            <Time at={incident.creationTime} />
          </p>
          {path.length > 1 && <p>{pathText(path, model)}</p>}
          <Failed error={paths.error} />
          <p class="message">{cause.summary}</p>
          {cause.missing.map(({ name, similar }) => (
            <p key={name} class="warned">
              There is no variable "{name}"{similar && `; "${similar}" exists`}.
            </p>
          ))}
          {cause.rest !== "" && (
            <details>
              <summary>Full message</summary>
              <pre>{cause.rest}</pre>
            </details>
          )}
        </Step>
        {!isDone && outcome === undefined && (
          <>
            <Step number={2} title="Fix">
              <Items path={path} edits={itemEdits} onChange={setItemEdits} />
              <Fixes draft={fixes} />
              {incident.jobKey && (
                <label class="row">
                  Retries
                  <input
                    type="number"
                    min="1"
                    max="1000"
                    style="width: 80px"
                    value={retries}
                    onInput={(event) => setRetries(Number(event.currentTarget.value) || RETRIES)}
                  />
                </label>
              )}
              <OtherWays page={page} incident={incident} />
            </Step>
            <Step number={3} title="Try">
              {cause.expression && isValid && access.can("EXPRESSION:EVALUATE") && (
                <Check
                  expression={cause.expression}
                  scope={incident.elementInstanceKey}
                  tenant={access.tenantOf(page.instance)}
                  variables={[
                    ...items.map(({ item, text }) => [item.name, text] as const),
                    ...variables,
                  ]}
                />
              )}
              <SaveError
                error={retry.error}
                action="Retry"
                onResolve={(it) => isValid && retry.mutate(it)}
              />
              <div>
                <button type="submit" class="main" disabled={retry.isPending || !isValid}>
                  {variables.length + items.length > 0 ? "Save and retry" : "Retry"}
                </button>
              </div>
            </Step>
          </>
        )}
        {outcome && <OutcomeLine outcome={outcome} />}
        {isDone && !outcome && !retry.isPending && (
          <p class="told">This incident is {words(incident.state).toLowerCase()}.</p>
        )}
      </Form>
    </Dialog>
  );
}

function Step({
  number,
  title,
  children,
}: {
  number: number;
  title: string;
  children: preact.ComponentChildren;
}) {
  return (
    <section class="stack step">
      <h3>
        <span aria-hidden="true">{number}</span> {title}
      </h3>
      {children}
    </section>
  );
}

/** What else helps: go on elsewhere, or with another version of the model. */
function OtherWays({ page, incident }: { page: InstancePage; incident: Incident }) {
  const [action, setAction] = useState<Action>();
  const access = useAccess();
  const process = page.instance.processDefinitionId;
  const versions = useVersions(process, access.tenantOf(page.instance)).data;
  const newest = versions?.find((it) => !isDeleted(it))?.version ?? 0;
  return (
    <div class="row">
      {isOffered(access, ACTIONS.move, process) && (
        <a
          class="button"
          href={address(["instances", incident.processInstanceKey], {
            ...selecting(incident),
            mode: "modify",
          })}
        >
          Move to another element
        </a>
      )}
      {newest > page.instance.processDefinitionVersion && (
        <Button onClick={() => setAction(ACTIONS.migrate)}>Use version {newest}</Button>
      )}
      {action && (
        <PlanDialog
          action={action}
          keys={[incident.processInstanceKey]}
          onClose={() => setAction(undefined)}
        />
      )}
    </div>
  );
}

interface CheckProps {
  expression: string;
  scope: string;
  tenant: string | undefined;
  variables: readonly (readonly [string, string])[];
}

/** Evaluates the expression where the instance stands, with the values that are typed. */
function Check({ expression, scope, tenant, variables }: CheckProps) {
  const [asked, setAsked] = useState("");
  const body = `{"expression":${JSON.stringify(`=${expression}`)},"scopeKey":"${scope}","variables":${object(variables)}${member("tenantId", tenant)}}`;
  const answer = useQuery({
    queryKey: ["expression", asked],
    queryFn: async ({ signal }) => {
      const text = await callForText("POST", "/v2/expression/evaluation", {
        body: new Raw(asked),
        signal,
      });
      const { warnings } = JSON.parse(text) as { warnings: { message: string }[] };
      return { result: children(text).get("result"), warnings };
    },
    enabled: asked !== "",
    staleTime: 0,
  });
  return (
    <div class="stack">
      <p>
        <code>{expression}</code>
      </p>
      <div class="row">
        <Button onClick={() => (asked === body ? answer.refetch() : setAsked(body))}>Check</Button>
        {answer.data && asked === body && (
          <span role="status">
            gives <code>{answer.data.result}</code>
            {answer.data.warnings.map(({ message }) => (
              <span key={message} class="warned">
                {" "}
                {message}
              </span>
            ))}
          </span>
        )}
      </div>
      <Failed error={answer.error} />
    </div>
  );
}
