/** The history of one agent instance, oldest first. */
import { useInfiniteQuery } from "@tanstack/preact-query";
import { useEffect, useState } from "preact/hooks";
import { changed } from "../address.ts";
import { callForText } from "../api/client.ts";
import { joined, pageAfter } from "../api/paging.ts";
import { DocumentLinks } from "../documents/link.tsx";
import { documentsIn } from "../documents/reference.ts";
import { count, duration, many } from "../format.ts";
import { NO_SELECTION } from "../instance/selection.ts";
import { pretty } from "../json.ts";
import { MorePages } from "../parts/more.tsx";
import { Button, Failed, Loading, Pairs, Time } from "../parts/small.tsx";
import {
  type AgentInstance,
  type Block,
  type HistoryItem,
  readHistory,
  type ToolCall,
  type Usage,
} from "./history.ts";

/** Items of a page. One can have hundreds of kilobytes. */
const PAGE_SIZE = 50;
/** Characters of a text that are shown until the user asks for all. */
const PREVIEW_CHARS = 2_000;

const ROLES = {
  USER: "User",
  ASSISTANT: "Model",
  TOOL_RESULT: "Tool result",
  CONFIGURATION: "Configuration",
};

const STATUSES = { COMMITTED: "", PENDING: "in progress", DISCARDED: "discarded attempt" };

export function tokensText(usage: Usage): string {
  const part = (tokens: number | null, what: string) =>
    tokens ? ` (${count(tokens)} ${what})` : "";
  const input = `${count(usage.inputTokens ?? 0)} in${part(usage.cacheReadTokenCount, "cached")}`;
  return `${input}, ${count(usage.outputTokens ?? 0)} out${part(usage.reasoningTokenCount, "reasoning")}`;
}

function useHistory({ agentInstanceKey, lastUpdatedDate }: AgentInstance, hasDiscarded: boolean) {
  const statuses = ["COMMITTED", "PENDING", ...(hasDiscarded ? ["DISCARDED"] : [])];
  const search = {
    filter: { commitStatus: { $in: statuses } },
    sort: [{ field: "historyItemKey", order: "ASC" }],
  };
  const path = `/v2/agent-instances/${agentInstanceKey}/history/search`;
  const history = useInfiniteQuery({
    queryKey: ["changing", "agent-history", agentInstanceKey, hasDiscarded],
    queryFn: async ({ pageParam, signal }) => {
      const body = { ...search, page: { limit: PAGE_SIZE, ...pageParam } };
      return readHistory(await callForText("POST", path, { body, signal }));
    },
    initialPageParam: {},
    getNextPageParam: (_, pages): object | undefined => pageAfter(pages, PAGE_SIZE),
    select: ({ pages }) => joined(pages),
    placeholderData: (before) => before,
  });
  // An agent reports while its process instance does not change.
  useEffect(() => void history.refetch({ cancelRefetch: false }), [lastUpdatedDate]);
  return history;
}

export function Conversation({ agent }: { agent: AgentInstance }) {
  const [hasDiscarded, setHasDiscarded] = useState(false);
  const history = useHistory(agent, hasDiscarded);
  return (
    <>
      <label>
        <input
          type="checkbox"
          checked={hasDiscarded}
          onChange={(event) => setHasDiscarded(event.currentTarget.checked)}
        />{" "}
        Show discarded attempts
      </label>
      <Failed error={history.error} />
      {history.isPending && <Loading />}
      <ol class="conversation" aria-label="Conversation">
        {history.data?.items.map((it) => (
          <Item key={it.historyItemKey} item={it} />
        ))}
      </ol>
      <MorePages list={history} what="messages" />
    </>
  );
}

function Item({ item }: { item: HistoryItem }) {
  const { role, metrics, toolCalls } = item;
  return (
    <li data-role={role} data-status={item.commitStatus}>
      <div class="row">
        <b>{ROLES[role]}</b>
        {role === "TOOL_RESULT" &&
          toolCalls.map((it) => <ToolName key={it.toolCallId} call={it} />)}
        <i>{STATUSES[item.commitStatus]}</i>
        <span class="quiet end">
          {role === "ASSISTANT" && metrics && `Tokens: ${tokensText(metrics)} · `}
          {metrics?.durationMs ? `${duration(metrics.durationMs)} · ` : ""}
          <Time at={item.producedAt} />
        </span>
      </div>
      <Blocks blocks={item.content} />
      {role === "CONFIGURATION" && <Configuration item={item} />}
      {role === "ASSISTANT" &&
        toolCalls.map((it, at) => (
          <div key={`${at} ${it.toolCallId}`} class="call">
            Calls <ToolName call={it} />
            {it.json && !["null", "{}"].includes(it.json) && <Text text={pretty(it.json)} isCode />}
          </div>
        ))}
    </li>
  );
}

function ToolName({ call: { toolName, elementId } }: { call: ToolCall }) {
  const name = <span class="value">{toolName}</span>;
  return elementId ? <a href={changed({ ...NO_SELECTION, element: elementId })}>{name}</a> : name;
}

function Configuration({ item: { model, systemPrompt, tools } }: { item: HistoryItem }) {
  return (
    <>
      {model && <span class="value">{model}</span>}
      {systemPrompt.length > 0 && (
        <details>
          <summary>System prompt</summary>
          <Blocks blocks={systemPrompt} />
        </details>
      )}
      {tools.length > 0 && (
        <details>
          <summary>{many(tools.length, "tool")}</summary>
          <Pairs of={tools.map((it) => [it.name, it.description])} termClass="value" />
        </details>
      )}
    </>
  );
}

function Blocks({ blocks }: { blocks: readonly Block[] }) {
  return (
    <>
      {blocks.map(({ contentType, text, json, documentReference }, at) => {
        const { documents } = documentsIn(documentReference);
        if (documents.length > 0) return <DocumentLinks key={at} documents={documents} />;
        if (contentType === "TEXT") return <Text key={at} text={text ?? ""} />;
        return (
          <Text key={at} text={pretty(json ?? JSON.stringify(documentReference ?? null))} isCode />
        );
      })}
    </>
  );
}

function Text({ text, isCode = false }: { text: string; isCode?: boolean }) {
  const [isWhole, setIsWhole] = useState(false);
  const isCut = !isWhole && text.length > PREVIEW_CHARS;
  return (
    <div class={isCode ? "said value" : "said"} dir="auto">
      {isCut ? `${text.slice(0, PREVIEW_CHARS)}… ` : text}
      {isCut && (
        <Button onClick={() => setIsWhole(true)}>Show all {count(text.length)} characters</Button>
      )}
    </div>
  );
}
