/** Finds the usual causes for which another word than the author meant is read as the image. */
import { isImageName } from "#api/rules/images/image-name.ts";
import { UsageError } from "#lib/errors.ts";
import { isSwitch, type RunWords } from "./read-options.ts";
import type { ShellCommand } from "./split-commands.ts";

/** Options of `docker run` with their usual values. Programs have options of these names too, but with other values. */
const lateOption = /(?:^| )(-p(?= \d+:\d)|-v(?= \S+:\/)|-e(?= [A-Z_]+=)|--restart(?=[ =](?:always|unless)))/;

/** Returns the image. Throws `UsageError` if there is none. `next` is the command after this one. */
export function checkImage(
  words: RunWords,
  own: ShellCommand,
  next: ShellCommand | undefined,
  note: (text: string) => void,
): string {
  const { options, image, command } = words;
  if (image === undefined) throw new UsageError(explainMissingImage(words, own, next));
  if (/^\[( ?-|$)/.test(image.text) || (/^\[.*\]$/.test(image.text) && command.length > 0))
    throw new UsageError("The line has optional parts in square brackets. Remove the brackets, or those parts.");
  if (/^(\.{3}|…)$/.test(image.text))
    throw new UsageError("The line has dots in the place of further options. Remove them.");
  const last = options.at(-1)?.name;
  const [, late] = lateOption.exec(command.map(({ text }) => text).join(" ")) ?? [];
  if (last !== undefined && isSwitch(last) && /^(true|false)$/.test(image.text))
    note(
      `--${last} takes no value after a space, so ${image.text} is read as the image. Write --${last}=${image.text}.`,
    );
  else if (!isImageName(image.text) && image.doubts.length === 0)
    note(
      "The first word that belongs to no option is read as the image, but is no image's name. Check the line: a value with spaces needs quotes, and an image's name has only small letters.",
    );
  else if (late !== undefined)
    note(
      `${late} stands after the image ${image.text}, so it is read as part of the command. Options of docker run belong before the image, and a value with spaces needs quotes.`,
    );
  return image.text;
}

function explainMissingImage({ options }: RunWords, own: ShellCommand, next: ShellCommand | undefined): string {
  if (next !== undefined && own.end === "\n")
    return `The command ends with line ${own.lastLine}, before it names an image. End that line with a \\ and no comment.`;
  if (next !== undefined)
    return `The command ends at the ${own.end}, before it names an image. If that sign belongs to a value, put the value in quotes.`;
  if (own.hasRedirection)
    return "The line names no image: a < or > hides the word after it. Remove that sign, or put it in quotes.";
  const last = options.at(-1)?.name;
  const cause = last === undefined || isSwitch(last) ? "" : `: its last word is the value of --${last}`;
  return `The line names no image${cause}. Paste all of it.`;
}
