/** The functions that expressions may use: CEL's own, and those that Kubernetes adds. */
import { Environment } from "@marcbachmann/cel-js";
import { addAddressFunctions } from "./functions/addresses.ts";
import { addFormatFunctions } from "./functions/formats.ts";
import { addListFunctions } from "./functions/lists.ts";
import { addPatchFunctions } from "./functions/patches.ts";
import { addQuantityFunctions } from "./functions/quantities.ts";
import { addRightsFunctions } from "./functions/rights.ts";
import { addTextFunctions } from "./functions/texts.ts";
import { addUrlFunctions } from "./functions/urls.ts";

const nodesMax = 10_000;

let base: Environment | undefined;
const known = new Map<string, Environment>();

/** The variables that an expression may use, with their types in CEL. */
export type Variables = Readonly<Record<string, "dyn" | "optional<dyn>">>;

export function environmentWith(variables: Variables): Environment {
  return known.getOrInsertComputed(JSON.stringify(variables), () => {
    base ??= createBaseEnvironment();
    const environment = base.clone();
    for (const [name, type] of Object.entries(variables)) environment.registerVariable(name, type);
    return environment;
  });
}

function createBaseEnvironment(): Environment {
  const environment = new Environment({
    unlistedVariablesAreDyn: false,
    homogeneousAggregateLiterals: false,
    enableOptionalTypes: true,
    limits: { maxAstNodes: nodesMax },
  });
  // Allow `optional == null`, which published CEL rules use. It is always false, even for an empty optional.
  environment.registerOperator("optional<dyn> == null", () => false);
  addTextFunctions(environment);
  addListFunctions(environment);
  addQuantityFunctions(environment);
  addUrlFunctions(environment);
  addAddressFunctions(environment);
  addFormatFunctions(environment);
  addRightsFunctions(environment);
  addPatchFunctions(environment);
  return environment;
}
