/** Decodes UTF-16, the encoding of the XML declaration, or UTF-8. */
export async function textOf(file: File, options?: TextDecoderOptions): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const isWide = (bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[1] === 0 && bytes[0] !== 0);
  const isWideBig = (bytes[0] === 0xfe && bytes[1] === 0xff) || (bytes[0] === 0 && bytes[1] !== 0);
  const head = new TextDecoder().decode(bytes.subarray(0, 200));
  const declared = /^<\?xml[^>]*\sencoding\s*=\s*["'](iso-8859-\d+|windows-125\d|latin1)["']/i.exec(
    head,
  )?.[1];
  const encoding = isWide ? "utf-16le" : isWideBig ? "utf-16be" : (declared ?? "utf-8");
  return new TextDecoder(encoding, options).decode(bytes);
}
