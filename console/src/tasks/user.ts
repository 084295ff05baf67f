/** Who works in the inbox. */
import { useState } from "preact/hooks";
import { browserStorage } from "../storage.ts";

const NAME_KEY = "skep-user";

/** Without storage, the name lasts until the page is reloaded. */
let chosenName = "";

/** Without authentication, users choose a name, which the browser stores. */
export function useChosenName(): [string, (me: string) => void] {
  const [me, setMe] = useState(() => browserStorage.get(NAME_KEY) ?? chosenName);
  const choose = (name: string) => {
    chosenName = name;
    setMe(name);
    // The first draft reports that the storage does not work.
    browserStorage.set(NAME_KEY, name);
  };
  return [me, choose];
}
