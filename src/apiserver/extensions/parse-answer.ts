/** How many characters of an invalid response an error message shows. */
const shownMax = 60;

/** Parses a webhook's JSON response. If it is not JSON, throws an error that quotes its beginning. */
export function parseAnswer(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    if (text.trim() === "") throw new Error("the answer is empty");
    const shown = text.length > shownMax ? `${text.slice(0, shownMax)}…` : text;
    throw new Error(`the answer is not JSON: it begins with ${JSON.stringify(shown)}`);
  }
}
