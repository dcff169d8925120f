/** Decides which IngressClass an Ingress belongs to, and which boards serve a class. */

import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { IngressClass } from "#api/kinds/networking/ingress-class.ts";
import { type Labels, matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { ownValue } from "#lib/own-value.ts";
import { alsoServesAnnotation, classSettings } from "./class-settings.ts";

/** The class that every fleet has. */
export const ownClassName = "bramble";
/** The `spec.controller` of the classes that the boards serve themselves. */
export const ownController = "bramble.io/ingress";
/** Other classes that a new fleet's class also serves. Existing fleets are unchanged, or sites would be exposed. */
export const usualOtherClasses = ["traefik", "nginx"] as const;
/** On an Ingress: the legacy way to name its class, from before `spec.ingressClassName`. */
export const olderClassAnnotation = "kubernetes.io/ingress.class";
/** On an IngressClass: the labels of the boards that serve it, such as `site=home`. Without it, all boards do. */
const boardsAnnotation = "bramble.io/boards";
/** On an IngressClass: Ingresses that name no class get this one. */
export const defaultClassAnnotation = "ingressclass.kubernetes.io/is-default-class";

/** The class for Ingresses that name none. Among several defaults the newest wins, as in Kubernetes. */
export function defaultIngressClass(classes: readonly IngressClass[]): IngressClass | undefined {
  const [youngest] = classes
    .filter(({ metadata }) => ownValue(metadata.annotations, defaultClassAnnotation) === "true")
    .sort((one, other) => compareOldestFirst(other, one));
  return youngest;
}

export function findIngressClass(ingress: Ingress, classes: readonly IngressClass[]): IngressClass | undefined {
  const name = requestedClassName(ingress);
  if (name === undefined) return defaultIngressClass(classes);
  const named = classes.find(({ metadata }) => metadata.name === name);
  if (named !== undefined) return named;
  const plain = name.trim().toLowerCase();
  if (classes.some(({ metadata }) => metadata.name === plain)) return undefined;
  return classes
    .filter((each) => isOwnClass(each) && classSettings(each).otherNames.includes(plain))
    .sort(compareOldestFirst)[0];
}

function requestedClassName({ metadata, spec }: Ingress): string | undefined {
  return spec.ingressClassName ?? ownValue(metadata.annotations, olderClassAnnotation);
}

/** Explains that the Ingress's class does not exist, with remedies. Undefined if it has a class, or names none. */
export function explainMissingClass(ingress: Ingress, classes: readonly IngressClass[]): string | undefined {
  const name = requestedClassName(ingress);
  if (name === undefined || findIngressClass(ingress, classes) !== undefined) return undefined;
  // Do not warn about the legacy class annotation: it may name a controller that has no IngressClass.
  if (ingress.spec.ingressClassName === undefined && !/traefik|nginx/i.test(name)) return undefined;
  const own = classes.find(({ metadata }) => metadata.name === ownClassName);
  const names = [...classSettings(own).otherNames, name.trim().toLowerCase()].join(",");
  const isPlain = /^[\w.,-]+$/.test(names);
  const serve = isPlain
    ? `, or let the boards serve it with bramble annotate --overwrite ingressclass ${ownClassName} ${alsoServesAnnotation}=${names}`
    : "";
  return `the boards do not serve this Ingress, because there is no IngressClass ${name}: name one of ${classes.map(({ metadata }) => metadata.name).join(", ")} in its place, or install the controller of that class${serve}`;
}

/** Whether the boards serve Ingresses of this class, and not another controller. */
export function isOwnClass(ingressClass: IngressClass | undefined): ingressClass is IngressClass {
  return ingressClass?.spec.controller === ownController;
}

/** Whether a board with these labels serves the class. If the class's selector is invalid, no board does. */
export function servesClass(labels: Labels | undefined, ingressClass: IngressClass | undefined): boolean {
  if (!isOwnClass(ingressClass)) return false;
  const selector = parseLabelSelector(ownValue(ingressClass.metadata.annotations, boardsAnnotation) ?? "");
  return selector.ok && matchesRequirements(selector.requirements, labels);
}

/** The Ingresses that a board with these labels serves, the oldest first, because the oldest has precedence. */
export function servedIngresses(
  labels: Labels | undefined,
  ingresses: Iterable<Ingress>,
  classes: readonly IngressClass[],
): readonly Ingress[] {
  return Array.from(ingresses)
    .filter((ingress) => servesClass(labels, findIngressClass(ingress, classes)))
    .sort(compareOldestFirst);
}

/** Sorts by creation time, and within the same second by namespace and name. */
export function compareOldestFirst(one: Ingress | IngressClass, other: Ingress | IngressClass): number {
  return ageSortKey(one) < ageSortKey(other) ? -1 : 1;
}

function ageSortKey({ metadata }: Ingress | IngressClass): string {
  return `${metadata.creationTimestamp ?? ""} ${metadata.namespace ?? ""}/${metadata.name}`;
}

/** Returns `<namespace>/<name>` of the Service that gives the sites of a class one address on the LAN. */
export function ingressServiceKey(className: string): string {
  return `kube-system/ingress-${className}`;
}
