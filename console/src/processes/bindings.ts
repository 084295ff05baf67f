/** What the files of a deployment define, and what they need in the same deployment. */

export type Kind = "process" | "decision" | "form" | "resource" | "import";

/** The id of an `import` is the namespace of a DMN file. */
export interface Reference {
  kind: Kind;
  id: string;
}

export interface Content {
  defines: Reference[];
  needs: Reference[];
}

const BOUND: [tag: string, attribute: string, kind: Kind][] = [
  ["formDefinition", "formId", "form"],
  ["calledDecision", "decisionId", "decision"],
  ["calledElement", "processId", "process"],
  ["linkedResource", "resourceId", "resource"],
];

export const isSame = (one: Reference, other: Reference): boolean =>
  one.kind === other.kind && one.id === other.id;

function idInJson(text: string): string | undefined {
  try {
    return JSON.parse(text).id;
  } catch {
    return undefined;
  }
}

export function contentOf(name: string, text: string): Content {
  if (/\.form$/i.test(name)) {
    const id = idInJson(text);
    return { defines: id ? [{ kind: "form", id }] : [], needs: [] };
  }
  if (!/\.(bpmn|xml|dmn)$/i.test(name)) {
    const id = (/\.rpa$/i.test(name) && idInJson(text)) || name;
    return { defines: [{ kind: "resource", id }], needs: [] };
  }
  const xml = new DOMParser().parseFromString(text, "text/xml");
  const all = (selector: string, attribute: string, kind: Kind): Reference[] =>
    [...xml.querySelectorAll(selector)].flatMap((it) => {
      const id = it.getAttribute(attribute);
      return id ? [{ kind, id }] : [];
    });
  if (/\.dmn$/i.test(name)) {
    return {
      defines: [
        ...all(":root > decision", "id", "decision"),
        ...all(":root", "namespace", "import"),
      ],
      needs: all(':root > import[importType*="DMN"]', "namespace", "import"),
    };
  }
  return {
    defines: all(':root > process:is([isExecutable="true"], [isExecutable="1"])', "id", "process"),
    needs: BOUND.flatMap(([tag, attribute, kind]) =>
      all(`${tag}[bindingType="deployment"]`, attribute, kind),
    ),
  };
}
