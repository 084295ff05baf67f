import { QueryClient, QueryClientProvider } from "@tanstack/preact-query";
import { render } from "preact";
import { SessionProvider } from "./access/provider.tsx";
import { followLinks } from "./address.ts";
import { Refusal, Unreachable } from "./api/client.ts";
import { timeSearches } from "./api/slow.ts";
import { App } from "./app.tsx";
import { restorePrefix } from "./base-path.ts";
import "./styles/pages.ts";
import "./styles/colours.css";
import "./styles/base.css";
import "./styles/parts.css";
import "./styles/theme.css";

/** What a page asked stays true until the stream says that it changed, or this long. */
const FRESH_MS = 10_000;

const queries = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: FRESH_MS,
      // Whoever says no will say it a second time; whoever is away may be back.
      // After a 401, the retry waits for the login.
      retry: (_, error) =>
        error instanceof Unreachable || (error instanceof Refusal && error.status === 401),
      retryDelay: 2_000,
      networkMode: "always",
    },
    mutations: { networkMode: "always" },
  },
});

timeSearches(queries.getQueryCache());

const root = document.getElementById("app");
if (root) {
  restorePrefix();
  followLinks(document.body);
  render(
    <QueryClientProvider client={queries}>
      <SessionProvider>
        <App />
      </SessionProvider>
    </QueryClientProvider>,
    root,
  );
}
