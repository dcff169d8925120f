/** Lets a command on a board, such as `bramble upgrade`, use the proxy of that board. */
import { defaultConfigurationPath, readConfigurationFile } from "#cli/configuration-file.ts";
import { setProxy } from "#platform/host/proxy-environment.ts";

/** Ignores a file that this user cannot read. One that names a proxy and has mistakes is ignored with a warning. */
export async function useBoardProxy(path: string | undefined, warn: (text: string) => void): Promise<void> {
  const read = await readConfigurationFile(path, "httpProxy").catch(() => undefined);
  if (read?.kind === "mistaken")
    warn(
      `warning: no proxy is used, because ${path ?? defaultConfigurationPath} has mistakes: see \`bramble config check\`\n`,
    );
  if (read?.kind !== "read" || read.value.httpProxy === undefined) return;
  setProxy({ url: read.value.httpProxy, exceptions: read.value.httpProxyExceptions ?? [] });
}
