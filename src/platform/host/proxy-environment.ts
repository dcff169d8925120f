const names = ["https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"];

/** This process's proxy settings, for a program that gets an environment of its own. */
export function proxyEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(names.map((name) => [name, process.env[name]]));
}
