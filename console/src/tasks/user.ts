/** Who works in the inbox, and where the browser keeps their drafts and filters. */
import { useState } from "preact/hooks";
import type { Session } from "../access/access.ts";
import { PREFIX } from "../base-path.ts";

const NAME_KEY = "skep-user";

/** The start of a user's keys in `localStorage`. Servers under different base paths share that storage. */
export function storagePrefix(user: Session["user"], chosenName: string): string {
  const kind = user ? (user.isClient ? "client" : "user") : "name";
  return `skep.inbox${JSON.stringify([PREFIX, kind, user?.id ?? chosenName])}`;
}

/** Without storage, the name lasts until the page is reloaded. */
let chosenName = "";

/** Without authentication, users choose a name, which the browser stores. */
export function useChosenName(): [string, (me: string) => void] {
  const [me, setMe] = useState(() => {
    try {
      return localStorage.getItem(NAME_KEY) ?? chosenName;
    } catch {
      return chosenName;
    }
  });
  const choose = (name: string) => {
    chosenName = name;
    setMe(name);
    try {
      localStorage.setItem(NAME_KEY, name);
    } catch {
      // The first draft reports that the storage does not work.
    }
  };
  return [me, choose];
}
