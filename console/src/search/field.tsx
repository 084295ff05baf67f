/** The one search field, on every page. */

import { useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { denialText } from "../access/denial.ts";
import { go } from "../address.ts";
import { useKeys } from "../keys.ts";
import { Icon } from "../parts/icon.tsx";
import { find } from "./find.ts";

export function SearchField() {
  const access = useAccess();
  const field = useRef<HTMLInputElement>(null);
  const [answer, setAnswer] = useState("");
  useKeys({ "/": () => field.current?.select() });
  const search = async (event: Event) => {
    event.preventDefault();
    const text = field.current?.value ?? "";
    if (text.trim() === "") return;
    setAnswer("");
    try {
      const place = await find(text, access);
      if (place === undefined)
        return setAnswer(`Key ${text.trim()} not found. Its history may have been deleted.`);
      go(place);
      if (field.current) field.current.value = "";
    } catch (error) {
      setAnswer(denialText((error as Error).message));
    }
  };
  return (
    <search class="search">
      <form onSubmit={search}>
        <Icon name="search" />
        <input
          ref={field}
          type="search"
          aria-label="Search"
          placeholder="Business ID, key, or name = value"
          autocomplete="off"
          spellcheck={false}
          onInput={() => setAnswer("")}
        />
      </form>
      {answer !== "" && (
        <p role="alert" class="answer">
          {answer}
        </p>
      )}
    </search>
  );
}
