/** How many characters of an invalid response an error message shows. */
const shownMax = 60;

/** The JSON that a webhook has answered. Throws an error that shows what it answered instead, such as a web page. */
export function parseAnswer(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    if (text.trim() === "") throw new Error("the answer is empty");
    const shown = text.length > shownMax ? `${text.slice(0, shownMax)}…` : text;
    throw new Error(`the answer is not JSON: it begins with ${JSON.stringify(shown)}`);
  }
}
