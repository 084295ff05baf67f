/** The viewer commits a date or time in an effect, which runs after the frame in which its input lost the focus. */
export const afterPaint = (): Promise<void> =>
  new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
