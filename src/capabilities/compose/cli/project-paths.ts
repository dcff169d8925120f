/** A project's paths begin with `/` and have no `\`. On Windows, `C:\shop` is `/C:/shop`, and `\\nas\shop` is `/UNC/nas/shop`. */

export function projectPath(absolute: string, platform = process.platform): string {
  if (platform !== "win32") return absolute;
  return `/${absolute.replace(/^\\\\/, "UNC\\").replaceAll("\\", "/")}`.replace(/(?<=.)\/$/, "");
}

/** Any other text, such as the URL of a build's context, stays as it is. */
export function systemPath(path: string, platform = process.platform): string {
  if (platform !== "win32") return path;
  if (path.startsWith("/UNC/")) return path.replace("/UNC", "/").replaceAll("/", "\\");
  // `C:` alone would be the working directory on that drive.
  return /^\/[A-Za-z]:(\/|$)/.test(path) ? `${path.slice(1, 3)}\\${path.slice(4).replaceAll("/", "\\")}` : path;
}
