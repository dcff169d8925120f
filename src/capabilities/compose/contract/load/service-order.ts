/** Chooses the services of the active profiles, and orders them by their dependencies. */
import type { Notes } from "../notes.ts";
import type { Value } from "../value.ts";

/** Returns the active services in dependency order. Removes inactive ones from the model, and fills in `depends_on`. */
export function chooseServices(model: Value, profiles: readonly string[], notes: Notes): Value[] {
  const all = new Map(model.get("services")?.map());
  if (all.size === 0) throw model.error("there is no service: add one under `services:`");
  const active = model.getRequired("services").map();
  for (const [name, service] of all) {
    if (!/^[\w.-]+$/.test(name))
      throw service.error(`the service name ${JSON.stringify(name)} may only have letters, digits and . _ -`);
    const own = service.itemsAt("profiles").map((profile) => profile.text());
    if (own.length === 0 || profiles.includes("*") || own.some((profile) => profiles.includes(profile))) continue;
    active.delete(name);
    notes.add(service.at, `the service ${name} is left out: to run it, choose its profile ${own.join(" or ")}`);
  }
  const ordered = new Set<Value>();
  const visit = (service: Value, chain: readonly string[]) => {
    if (ordered.has(service)) return;
    for (const [name, dependency] of completeDependencies(service)) {
      const other = active.get(name);
      if (chain.includes(name))
        throw dependency.error(
          `depends_on has a cycle, ${[...chain.slice(chain.indexOf(name)), name].join(" → ")}: remove one of them`,
        );
      if (other !== undefined) visit(other, [...chain, name]);
      else if (dependency.getRequired("required").asBoolean())
        throw dependency.error(
          `${service.key} depends on ${name}, ${all.has(name) ? "which is in no active profile: choose its profile" : "which is no service: correct the name"}`,
        );
    }
    ordered.add(service);
  };
  for (const [name, service] of active) visit(service, [name]);
  return [...ordered];
}

/** Adds the dependencies that links, shared namespaces and `volumes_from` imply, and fills in defaults. */
function completeDependencies(service: Value): ReadonlyMap<string, Value> {
  const dependencies = service.get("depends_on") ?? service.withData({}, "depends_on");
  const addImpliedDependency = (at: Value, name: string | undefined, restart: true | undefined) => {
    if (name && !dependencies.map().has(name)) dependencies.set(name, at.withData({ restart }, name));
  };
  for (const link of service.itemsAt("links")) addImpliedDependency(link, link.text().split(":")[0], true);
  for (const mode of ["network_mode", "ipc", "pid"].flatMap((key) => service.get(key) ?? []))
    addImpliedDependency(mode, /^service:(.*)/.exec(mode.text())?.[1], true);
  for (const from of service.itemsAt("volumes_from"))
    if (!from.text().startsWith("container:")) addImpliedDependency(from, from.text().split(":")[0], undefined);
  for (const dependency of dependencies.map().values()) {
    if (dependency.get("condition") === undefined) dependency.set("condition", "service_started");
    dependency.set("required", dependency.get("required")?.asBoolean() ?? true);
  }
  if (dependencies.map().size > 0) service.set("depends_on", dependencies);
  return dependencies.map();
}
