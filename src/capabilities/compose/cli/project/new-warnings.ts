/** Lets `compose up` print only the warnings that the project's last one has not given. */

import { z } from "zod";
import { pathOfObject } from "#api/api-path.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { mergePatch } from "#api/requests/plain-objects.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { contentVersion } from "#lib/content-version.ts";
import { sameJson } from "#lib/same-json.ts";
import { keptFilesManager, nameKeptSecret } from "../../contract/annotations.ts";
import { findKeptSecret } from "../keep-project.ts";

/** On the Secret with a project's files: digests of the warnings that the last `compose up` had. */
const givenWarnings = defineJsonAnnotation("bramble.io/given-warnings", z.array(z.string()));

const digestsMax = 1_000;

interface ProjectPlace {
  readonly namespace: string;
  readonly key: string;
}

export class NewWarnings {
  /** Its warnings are held back until `begin` or `flush`. */
  readonly session: ObjectSession;
  readonly #outer: ObjectSession;
  readonly #given = new Set<string>();
  #waiting: string[] | undefined = [];
  #earlier: readonly string[] = [];

  constructor(session: ObjectSession) {
    this.#outer = session;
    this.session = session.withErrorOutput((text) => this.#print(text));
  }

  async begin(project: ProjectPlace): Promise<void> {
    const [secret] = await findKeptSecret(this.#outer, project);
    this.#earlier = (secret && givenWarnings.read(secret).value) ?? [];
    this.flush();
  }

  flush(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const text of waiting) this.#print(text);
  }

  /** Call it after the apply, which has written the Secret. */
  async remember({ namespace, key }: ProjectPlace): Promise<void> {
    const digests = [...this.#given].sort().slice(0, digestsMax);
    if (sameJson(digests, this.#earlier)) return;
    const path = pathOfObject({ kind: "Secret", metadata: { namespace, name: nameKeptSecret(key) } });
    const patch = { metadata: { annotations: givenWarnings.entry(digests) } };
    await mergePatch(this.#outer.quietRequest, path, patch, { fieldManager: keptFilesManager }).catch(
      ignoreStatus(httpStatus.forbidden, httpStatus.notFound),
    );
  }

  #print(text: string): void {
    const isWarning = /^(Warning|Note): /.test(text);
    if (isWarning && this.#waiting !== undefined) return void this.#waiting.push(text);
    // A warning stays the same one when its line moves in the file.
    const digest = isWarning ? contentVersion(text.replace(/:\d+: /, ": ")) : undefined;
    if (digest !== undefined) this.#given.add(digest);
    if (digest === undefined || !this.#earlier.includes(digest)) this.#outer.io.err(text);
  }
}
