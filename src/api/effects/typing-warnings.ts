/** Warnings about valid values that are probably typing errors: units, image names, and typographic characters. */

import { ownValue } from "#lib/own-value.ts";
import type { Container } from "../kinds/container.ts";
import type { ApiObject } from "../meta/object-meta.ts";
import { quantityMilliValue } from "../meta/quantity.ts";
import { dnsLabel, dnsSubdomain } from "../validation/names.ts";

/** Warns about a probably wrong unit in `amount`, a canonical quantity of memory or disk space. */
export function byteWarnings(amount: string | undefined, path: string): string[] {
  if (amount === undefined) return [];
  // `128m` is meant as megabytes, but is an eighth of a byte. The warning's text is Kubernetes'.
  if (amount.endsWith("m") && quantityMilliValue(amount) % 1_000 !== 0)
    return [`${path}: fractional byte value "${amount}" is invalid, must be an integer`];
  if (!/^[1-9]\d{0,4}$/.test(amount)) return [];
  return [`${path}: "${amount}" has no unit, so it counts bytes: write ${amount}Mi for mebibytes`];
}

export function typoWarnings(container: Container, path: string): string[] {
  const { image = "", command = [], args = [], env = [], resources } = container;
  const imageFault = findImageNameProblem(image);
  return [
    ...(imageFault === undefined ? [] : [`${path}.image: no board can pull this image, because ${imageFault}`]),
    ...command.flatMap((word, index) => typographyWarnings(word, `${path}.command[${index}]`)),
    ...args.flatMap((word, index) => typographyWarnings(word, `${path}.args[${index}]`)),
    ...env.flatMap(({ value = "" }, index) => typographyWarnings(value, `${path}.env[${index}].value`)),
    ...(["limits", "requests"] as const).flatMap((list) => {
      const place = (name: string) => `${path}.resources.${list}[${name}]`;
      const cpu = ownValue(resources[list], "cpu") ?? "";
      return [
        ...["memory", "ephemeral-storage"].flatMap((name) =>
          byteWarnings(ownValue(resources[list], name), place(name)),
        ),
        ...(/[MG]i?$/.test(cpu)
          ? [`${place("cpu")}: "${cpu}" is millions of CPUs: thousandths are written as in 500m`]
          : []),
      ];
    }),
  ];
}

function findImageNameProblem(image: string): string | undefined {
  if (image.includes("://")) return "its name is an address: leave out the part up to ://";
  const [odd] = /[^\w.:/@+[\]-]/u.exec(image) ?? [];
  if (odd !== undefined) return `its name contains ${JSON.stringify(odd)}`;
  if (/^[:/@]|[:/@]$|\/\//.test(image)) return "a part of its name is empty";
  const [repository = ""] = image.slice(image.lastIndexOf("/") + 1).split(/[:@]/, 1);
  return /[A-Z]/.test(repository) ? "its name must be in lower case" : undefined;
}

function typographyWarnings(text: string, path: string): string[] {
  const curlyQuote = /[\u2018-\u201F]/;
  if (curlyQuote.test(text.charAt(0)) && curlyQuote.test(text.slice(-1)))
    return [`${path}: curly quotes do not quote, so they are a part of the value: use " or '`];
  return /^[\u2013\u2014]-?[a-z]/i.test(text) ? [`${path}: begins with a dash, but options begin with - or --`] : [];
}

/** Warns if the name is not a DNS label. Used for kinds whose names become host names of pods. */
export function hostnameWarnings({ metadata: { name } }: ApiObject): string[] {
  if (name === "" || dnsLabel(name) === undefined || dnsSubdomain(name) !== undefined) return [];
  const wrong = name.includes(".") ? "must not contain dots" : "must be no more than 63 characters";
  return [
    `metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended: [${wrong}]`,
  ];
}
