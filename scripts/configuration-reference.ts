/** Writes `docs/configuration.md` from the schema of the configuration file and the flags of `bramble run`. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Command, Option } from "commander";
import { z } from "zod";
import { configurationSchema } from "#cli/configuration.ts";
import { defaultConfigurationPath } from "#cli/configuration-file.ts";
import { programOfBramble } from "#test/support/cli/bramble-command.ts";
import { readArguments } from "./script-arguments.ts";

const propertySchema = z.object({
  type: z.string(),
  description: z.string(),
  enum: z.array(z.string()).optional(),
  minimum: z.number().optional(),
  maximum: z.number().optional(),
  /** The default, where the flag does not say it. */
  usually: z.string().optional(),
});

const referencePath = join(import.meta.dirname, "../docs/configuration.md");

export function configurationReference(): string {
  const run = runCommandOf(programOfBramble());
  const { properties = {} } = z.toJSONSchema(configurationSchema, { io: "input" });
  const chapters = Object.entries(properties).map(([key, schema]) => {
    const property = propertySchema.parse(schema);
    const option = run.options.find((candidate) => candidate.attributeName() === key);
    if (option === undefined) throw new Error(`the configuration has ${key}, but \`bramble run\` has no such flag`);
    return `## ${key}

${property.description}

${[renderValues(property), renderDefault(option, property), renderFlag(option)].filter((each) => each !== "").join(" ")}
`;
  });
  return `# Configuration

\`bramble run\` reads \`${defaultConfigurationPath}\`, or the file named by \`--config\` or \`BRAMBLE_CONFIG\`. It is a YAML file
with one \`key: value\` on each line, such as [config/bramble.yaml](../config/bramble.yaml). Flags and environment variables
take precedence over the file, and unknown keys are refused.

After a change, run \`bramble config check\`, which lists all errors with their lines. Then restart the service with
\`systemctl restart bramble\`; pods keep running. Both commands apply the same rules, in the same words:

| finding | \`bramble config check\` | \`bramble run\` |
|---|---|---|
| an unknown key, an invalid value, image thresholds in the wrong order, a damaged \`identity.json\`, an audit log that a voter cannot write | fails | does not start |
| a value that cannot be meant: \`memory=78m\` (1 byte), more memory than the board has, one port for two purposes | fails | starts with a warning, so that an upgrade stops no board |
| a doubtful value: an Ingress port among the NodePorts, a \`dataDir\` without a fleet | warns | warns; without a fleet it runs only static pods |

Run the check on the board itself and as root: some rules need its memory, disk and ports.

A board's name, address, [ports](requirements.md#ports) and fleet are not set here, but by \`bramble init\` and \`bramble join\`.

A value is a text unless its key says otherwise. This page is generated from the program by \`node scripts/configuration-reference.ts\`.

${chapters.join("\n")}`;
}

const typeWords: Readonly<Record<string, string>> = {
  array: "A list of texts.",
  boolean: "`true` or `false`.",
  string: "",
};

function renderValues(property: z.infer<typeof propertySchema>): string {
  if (property.enum !== undefined) return `One of ${property.enum.map((value) => `\`${value}\``).join(", ")}.`;
  if (property.maximum === undefined) return typeWords[property.type] ?? `Type: ${property.type}.`;
  return `From ${property.minimum} to ${property.maximum}.`;
}

function renderDefault(
  { defaultValueDescription, defaultValue }: Option,
  property: z.infer<typeof propertySchema>,
): string {
  const text = String(defaultValueDescription ?? defaultValue ?? property.usually ?? "");
  return text === "" ? "" : `Default: \`${text}\`.`;
}

function renderFlag({ long, envVar }: Option): string {
  return envVar === undefined ? `Flag: \`${long}\`.` : `Flag: \`${long}\`, or \`${envVar}\` in the environment.`;
}

/** Whose flags the file stands in for. */
export function runCommandOf(program: Command): Command {
  const run = program.commands.find((command) => command.name() === "run");
  if (run === undefined) throw new Error("there is no `bramble run` any more");
  return run;
}

if (import.meta.main) {
  readArguments(import.meta.filename, 0, {});
  writeFileSync(referencePath, configurationReference());
}
