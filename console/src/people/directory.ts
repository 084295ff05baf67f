/** Lookups and searches of people, and their cache. */
import { type QueryClient, queryOptions, useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { get, post } from "../api/client.ts";
import type { People, Person } from "../api/schema.ts";
import { batched } from "./batch.ts";
import { type Label, Labels, labelText } from "./label.ts";

export const PEOPLE_QUERY = ["people"] as const;

/** The server's limit for one lookup. */
const LOOKUP_MAX = 1_000;
const KNOWN_FRESH_MS = 300_000;
/** Somebody unknown may log in at any time. */
const UNKNOWN_FRESH_MS = 30_000;

const labels = new Labels();

interface PeopleQuery {
  usernames?: readonly string[];
  text?: string;
  tenantId?: string | undefined;
}

export async function queryPeople(query: PeopleQuery, signal?: AbortSignal): Promise<People> {
  const people = await post<People>("/console/api/people", query, signal);
  for (const it of people.items) labels.add(it);
  return people;
}

const lookUp = batched(async (usernames) => {
  const { items } = await queryPeople({ usernames });
  return new Map(items.map((it) => [it.username, it]));
}, LOOKUP_MAX);

/** A login does not wait until its profile is stored, but the session has the name. */
async function ownProfile(username: string): Promise<Person> {
  const { displayName } = await get<{ displayName: string | null }>("/v2/authentication/me");
  return { username, displayName: displayName ?? username, login: null, isStored: false };
}

const personKey = (username: string) => [...PEOPLE_QUERY, "person", username];

export const labelOf = (person: Person): Label => labels.of(person);

/** The username itself while it loads, if it is unknown, and without authentication. */
export function useLabel(username: string): Label {
  const { session, hasIdentityProvider } = useAccess();
  const hasClaims = hasIdentityProvider && username === session.user?.id;
  const { data } = useQuery({
    queryKey: personKey(username),
    queryFn: async () => (await lookUp(username)) ?? (hasClaims ? ownProfile(username) : null),
    enabled: username !== "" && session.authentication !== "none",
    staleTime: ({ state }) => (state.data ? KNOWN_FRESH_MS : UNKNOWN_FRESH_MS),
  });
  return data ? labelOf(data) : { name: username };
}

/** For a sentence or an attribute, which cannot hold a `PersonName`. */
export const useLabelText = (username: string | null | undefined): string =>
  labelText(useLabel(username ?? ""));

/** Saves the lookup of somebody whom a search has found. */
export function cachePerson(client: QueryClient, person: Person): void {
  client.setQueryData(personKey(person.username), person);
}

export function cachedLabelText(client: QueryClient, username: string): string {
  const person = client.getQueryData<Person | null>(personKey(username));
  return person ? labelText(labelOf(person)) : username;
}

export interface PeopleSearch {
  text: string;
  /** Only its members are found. */
  tenantId?: string | undefined;
  /** Usernames that come first if they match. */
  preferred?: readonly string[] | undefined;
}

/** A search is cut off, and needs a permission. So the text is also looked up as a username. */
export async function searchPeople(search: PeopleSearch, signal?: AbortSignal): Promise<People> {
  const { text, tenantId, preferred = [] } = search;
  const usernames = [...new Set([text, ...preferred])].filter(Boolean).slice(0, LOOKUP_MAX);
  const [found, named] = await Promise.all([
    queryPeople({ text, tenantId }, signal),
    usernames.length > 0 ? queryPeople({ text, tenantId, usernames }, signal) : undefined,
  ]);
  const people = new Map([...(named?.items ?? []), ...found.items].map((it) => [it.username, it]));
  return { items: [...people.values()], hasMore: found.hasMore };
}

export const searchQuery = (search: PeopleSearch) =>
  queryOptions({
    queryKey: [...PEOPLE_QUERY, "search", search],
    queryFn: ({ signal }) => searchPeople(search, signal),
  });
