/** A project's paths begin with `/` and have no `\`. On Windows, `C:\shop` is `/C:/shop`, and `\\nas\shop` is `/UNC/nas/shop`. */

export function toProjectPath(absolute: string, platform = process.platform): string {
  if (platform !== "win32") return absolute;
  return `/${absolute.replace(/^\\\\/, "UNC\\").replaceAll("\\", "/")}`.replace(/(?<=.)\/$/, "");
}

/** Converts a project path to this system's form. Other text, such as a URL, is returned unchanged. */
export function toSystemPath(path: string, platform = process.platform): string {
  if (platform !== "win32") return path;
  if (path.startsWith("/UNC/")) return path.replace("/UNC", "/").replaceAll("/", "\\");
  // `C:` alone would be the working directory on that drive.
  return /^\/[A-Za-z]:(\/|$)/.test(path) ? `${path.slice(1, 3)}\\${path.slice(4).replaceAll("/", "\\")}` : path;
}
