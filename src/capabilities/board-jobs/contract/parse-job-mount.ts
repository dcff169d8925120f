/** Reads a mount in Docker's short form, as `--volume` and the dashboard's form take it. */

export interface JobMount {
  /** The name of a volume that each board has, or an absolute path of the board. */
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
}

/** Returns the mount, or what is wrong with the text. */
export function parseJobMount(text: string): JobMount | string {
  const [source = "", target = "", mode = "rw", ...rest] = text.split(":");
  if (source === "" || target === "" || rest.length > 0)
    return "needs a volume or a board's path, and a path in the container, as in data:/data or /srv/logs:/logs:ro";
  if (!source.startsWith("/") && /^[.~]|\//.test(source))
    return `names ${source}, but the job runs on the boards: give a volume's name, or a board's absolute path`;
  if (!target.startsWith("/")) return `needs an absolute path in the container, such as /${target}`;
  if (mode !== "ro" && mode !== "rw") return `has the mode ${mode}: give ro or rw`;
  // A Compose file's `db_data` is the volume `db-data`.
  const name = source.toLowerCase().replaceAll(/[^a-z\d]+/g, "-");
  return { source: source.startsWith("/") ? source : name, target, isReadOnly: mode === "ro" };
}
