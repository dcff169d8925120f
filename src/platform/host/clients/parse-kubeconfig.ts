/** Parses the text of one kubeconfig. Lenient, as entries may be for other clusters; required fields are checked on use. */
import { readSimpleYaml } from "#api-machinery/yaml/simple-yaml.ts";
import { parseYaml } from "#api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { JsonFields } from "#lib/json-fields.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";

const clusterKeys = ["server", "certificate-authority-data", "certificate-authority"] as const;
const userKeys = [
  "client-certificate-data",
  "client-certificate",
  "client-key-data",
  "client-key",
  "token",
  "tokenFile",
] as const;
const contextKeys = ["cluster", "user", "namespace"] as const;

/** Empty values are undefined. */
type Texts<Keys extends readonly string[]> = Readonly<Record<Keys[number], string | undefined>>;

export interface Kubeconfig {
  readonly clusters: readonly { readonly name: string; readonly cluster: Texts<typeof clusterKeys> }[];
  readonly users: readonly { readonly name: string; readonly user: Texts<typeof userKeys> }[];
  readonly contexts: readonly { readonly name: string; readonly context: Texts<typeof contextKeys> }[];
  readonly "current-context": string | undefined;
}

/** Throws `UsageError`, which names the file and the field or line. */
export function parseKubeconfig(source: string, path: string): Kubeconfig {
  try {
    // The parser of YAML is loaded only if the first two cannot read the text.
    const value = readSimpleYaml(source) ?? parseJsonOrUndefined(source) ?? parseYaml(source).map(yamlValue)[0];
    return readConfig(new JsonFields(value));
  } catch (cause) {
    const message = `${path} is not a kubeconfig (${messageOf(cause)}): print one with bramble kubeconfig`;
    throw new UsageError(message, { cause });
  }
}

function readConfig(config: JsonFields): Kubeconfig {
  return {
    clusters: config.objects("clusters").map((entry) => ({
      name: entry.text("name"),
      cluster: readCluster(entry.object("cluster")),
    })),
    users: config.objects("users").map((entry) => ({
      name: entry.text("name"),
      user: readTexts(entry.object("user"), userKeys),
    })),
    contexts: config.objects("contexts").map((entry) => ({
      name: entry.text("name"),
      context: readTexts(entry.object("context"), contextKeys),
    })),
    "current-context": config.optionalText("current-context") || undefined,
  };
}

/** As in kubectl, a server may be given without its scheme. */
function readCluster(fields: JsonFields): Texts<typeof clusterKeys> {
  const cluster = readTexts(fields, clusterKeys);
  const { server } = cluster;
  return server === undefined || server.includes("://") ? cluster : { ...cluster, server: `https://${server}` };
}

function readTexts<Keys extends readonly string[]>(fields: JsonFields, keys: Keys): Texts<Keys> {
  return Object.fromEntries(keys.map((key) => [key, fields.optionalText(key) || undefined])) as Texts<Keys>;
}
