/** The differences between a draft of a form and a deployed version. */
import { useQuery } from "@tanstack/preact-query";
import { get } from "../api/client.ts";
import type { Form } from "../api/schema.ts";
import { inexactNumbers } from "../json.ts";
import { Failed, Loading } from "../parts/small.tsx";
import { TextDiff } from "../versions/text-diff.tsx";
import type { Base } from "./draft.ts";

/** Indents as the visual editor does, unless that would change a value. */
function indented(json: string): string {
  try {
    return inexactNumbers(json).length > 0 ? json : JSON.stringify(JSON.parse(json), null, 2);
  } catch {
    return json;
  }
}

export function FormChanges({ base, text }: { base: Pick<Base, "key" | "version">; text: string }) {
  const { data, error } = useQuery({
    queryKey: ["deployed-form", base.key],
    queryFn: ({ signal }) => get<Form>(`/v2/forms/${encodeURIComponent(base.key)}`, signal),
    staleTime: "static",
  });
  if (error) return <Failed error={error}>It is not compared with version {base.version}.</Failed>;
  if (!data) return <Loading />;
  const [before, after] = [indented(data.schema), indented(text)];
  return (
    <>
      <p>Compared with version {base.version}:</p>
      {before === after ? (
        <TextDiff before={data.schema} after={text} />
      ) : (
        <TextDiff before={before} after={after} />
      )}
    </>
  );
}
