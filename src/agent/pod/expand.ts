/**
 * Replaces `$(NAME)` with the variable's value. `$$(NAME)` becomes the text `$(NAME)`, and a reference to an unknown
 * variable stays unchanged (Kubernetes API, `Container.command`).
 */
export function expandVariables(text: string, variables: ReadonlyMap<string, string>): string {
  return text.replace(/\$\$|\$\(([^()]*)\)/g, (found: string, name: string | undefined) => {
    if (name === undefined) return "$";
    return variables.get(name) ?? found;
  });
}

/** Returns the first variable that `text` refers to and that is not defined. */
export function missingVariable(text: string, variables: ReadonlyMap<string, string>): string | undefined {
  const names = [...text.matchAll(/\$\$|\$\(([^()]*)\)/g)].map(([, name]) => name);
  return names.find((name) => name !== undefined && !variables.has(name));
}
