import { type EngineName, engineNames } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";

export function engineNamed(name: string): EngineName {
  const engine = engineNames.find((each) => each === name);
  if (engine === undefined) throw new UsageError(`There is no engine '${name}': choose ${engineNames.join(" or ")}`);
  return engine;
}

/** The engine of tests of the kinds docker and lab. */
export const testEngine = engineNamed(process.env["BRAMBLE_TEST_ENGINE"] || "docker");
