/** The agents of a process instance, with their token counts and conversations. */
import { useState } from "preact/hooks";
import { usePaged } from "../api/paging.ts";
import type { InstancePage } from "../api/types.ts";
import { count } from "../format.ts";
import { nameOf } from "../model/elements.ts";
import type { Model } from "../model/model.ts";
import { MorePages } from "../parts/more.tsx";
import { Button, Failed, Loading, Nothing, Pairs } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { Conversation, tokensText } from "./conversation.tsx";
import type { AgentInstance } from "./history.ts";
import "./agents.css";

/** The change stream does not report what an agent does within one job. */
const POLL_MS = 2_000;

interface Props {
  page: InstancePage;
  model: Model | undefined;
  /** The selected element. If it is an agent, only its instances are shown. */
  element: string | undefined;
}

export function Agents({ page: { instance }, model, element }: Props) {
  const filter = {
    processInstanceKey: instance.processInstanceKey,
    ...(element && model?.elements.get(element)?.isAgent && { elementId: element }),
  };
  const list = usePaged<AgentInstance>(
    ["changing", "agents"],
    "/v2/agent-instances/search",
    { filter, sort: [{ field: "agentInstanceKey", order: "ASC" }] },
    { size: 20, ...(instance.endDate === null && { refetchInterval: POLL_MS }) },
  );
  return (
    <div class="padded stack">
      <Failed error={list.error} />
      {list.isPending && <Loading />}
      {list.data?.items.length === 0 && (
        <Nothing>
          No agent has reported yet. Only an element with <code>zeebe:agentDefinition</code> does.
        </Nothing>
      )}
      {list.data?.items.map((it, at) => (
        <Agent
          key={it.agentInstanceKey}
          agent={it}
          name={nameOf(model, it.elementId)}
          isFirst={at === 0}
        />
      ))}
      <MorePages list={list} what="agents" />
    </div>
  );
}

function Agent({ agent, name, isFirst }: { agent: AgentInstance; name: string; isFirst: boolean }) {
  const [isOpen, setIsOpen] = useState(isFirst);
  const { definition, metrics, limits } = agent;
  const limit = limits.maxModelCalls < 0 ? "" : ` of at most ${count(limits.maxModelCalls)}`;
  const facts = {
    Model: `${definition.model} (${definition.provider})`,
    "Model calls": count(metrics.modelCalls) + limit,
    "Tool calls": count(metrics.toolCalls),
    Tokens: tokensText(metrics),
  };
  return (
    <section class="agent stack" aria-label={`Agent ${name} ${agent.agentInstanceKey}`}>
      <div class="row">
        <h3>{name}</h3>
        <State state={agent.status} />
        <Button class="end" aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
          {isOpen ? "Hide" : "Show"} conversation
        </Button>
      </div>
      <Pairs of={Object.entries(facts)} />
      {isOpen && <Conversation agent={agent} />}
    </section>
  );
}
