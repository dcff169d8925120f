/** The sections of `components` in an OpenAPI v3 document, other than its schemas. */
type Section = "parameters" | "requestBodies" | "responses";

/** Parts that several operations of an OpenAPI v3 document have in common, each described once. */
export class SharedOptions {
  readonly sections: Readonly<Record<Section, Record<string, object>>> = {
    parameters: {},
    requestBodies: {},
    responses: {},
  };
  /** References by section and content. */
  readonly #known = new Map<string, { readonly $ref: string }>();

  /**
   * Stores `part` under `name` and returns a `$ref` to it. A name that is taken gets a number. Characters that OpenAPI
   * forbids in names are replaced, because aggregated APIs may use any text.
   */
  storeAndRef(section: Section, name: string, part: object): { readonly $ref: string } {
    const content = `${section} ${JSON.stringify(part)}`;
    const known = this.#known.get(content);
    if (known !== undefined) return known;
    const parts = this.sections[section];
    const allowed = name.replace(/[^\w.-]+/g, "-");
    let free = allowed;
    for (let number = 2; Object.hasOwn(parts, free); number += 1) free = `${allowed}-${number}`;
    parts[free] = part;
    const reference = { $ref: `#/components/${section}/${free}` };
    this.#known.set(content, reference);
    return reference;
  }
}
