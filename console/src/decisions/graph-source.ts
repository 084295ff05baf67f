/** Whether a DMN file has a requirements graph to show, judged without loading a parser. */

export const hasLayout = (xml: string): boolean => /<([\w.-]+:)?DMNShape\b/.test(xml);

/** The viewer reads only the namespaces of DMN 1.3. The other versions have the same graph elements. */
export const asDmn13 = (xml: string): string =>
  xml.replaceAll(
    /https?:\/\/www\.omg\.org\/spec\/DMN\/\d{8}\/(?:MODEL\/|\w+\.xsd|(DMNDI)\/)/g,
    (_, part = "MODEL") => `https://www.omg.org/spec/DMN/20191111/${part}/`,
  );

/** A file without a layout gets one if it has a requirement to show. */
export const needsLayout = (xml: string): boolean =>
  !hasLayout(xml) && /<([\w.-]+:)?(information|knowledge|authority)Requirement\b/.test(xml);

export const hasGraph = (xml: string): boolean => hasLayout(xml) || needsLayout(xml);
