/** Commands that may have a password, and so stand in a variable of their container instead of in the pod. */

export const addedPrefix = "BRAMBLE_SECRET_";

/** Whether the variable holds a part of a command, and is not one of the user's. */
export function isAddedVariable(name: string): boolean {
  return name.startsWith(addedPrefix);
}

/** Returns the name that the user knows: for a part of a command, its key in the Compose file. */
export function nameVariable(name: string): string {
  if (!isAddedVariable(name)) return name;
  const ending = name.slice(addedPrefix.length).toLowerCase();
  if (/^\d/.test(ending)) return "command";
  return ending.startsWith("health") ? "healthcheck" : (/^(post_start|pre_stop)/.exec(ending)?.[0] ?? "labels");
}

/** Ends the name of a variable that has only assignments and quoted words, which can also run without a shell. */
export const wordsSuffix = "CMD";

/** Returns a script that runs the variable's text. It drops the output, which may repeat the secret in an event. */
export function runVariable(name: string): string {
  return `eval "\${${name}?}" >/dev/null 2>&1`;
}

/** Returns the name of the variable whose quoted words the command runs; undefined for any other command. */
export function findWordsVariable(command: readonly string[]): string | undefined {
  const name = /\{(\w+)\?\}/.exec(command.at(-1) ?? "")?.[1];
  return name?.endsWith(wordsSuffix) && command.at(-1) === runVariable(name) ? name : undefined;
}
