/** The few commands that a demo's container can run, so that `bramble exec` has something to show for a group. */
import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";

interface Outcome {
  readonly output: string;
  readonly exitCode: number;
}

type Simulation = (words: readonly string[], spec: RuntimeContainerSpec) => Outcome;

const print = (lines: readonly string[]): Outcome => ({
  output: lines.map((line) => `${line}\n`).join(""),
  exitCode: 0,
});

const simulations = new Map<string, Simulation>([
  ["echo", (words) => print([words.join(" ")])],
  ["printenv", printVariables],
  ["true", () => print([])],
  ["false", () => ({ output: "", exitCode: 1 })],
]);

export const simulatedCommands = [...simulations.keys()];

/** Returns undefined for any other command. */
export function simulateCommand(
  [name = "", ...words]: readonly string[],
  spec: RuntimeContainerSpec,
): Outcome | undefined {
  return simulations.get(name)?.(words, spec);
}

function printVariables(names: readonly string[], { env }: RuntimeContainerSpec): Outcome {
  if (names.length === 0) return print(env);
  const values = names.flatMap(
    (name) => env.findLast((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1) ?? [],
  );
  return { ...print(values), exitCode: values.length < names.length ? 1 : 0 };
}
