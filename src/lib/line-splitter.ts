/** Splits UTF-8 into lines as it arrives. A longer line than `lengthMax` comes in pieces, so memory stays bounded. */
export class LineSplitter {
  readonly #decoder = new TextDecoder();
  readonly #lengthMax: number;
  #rest = "";

  constructor(lengthMax: number) {
    this.#lengthMax = lengthMax;
  }

  /** Returns the lines that this chunk completes, without their line feeds. */
  add(chunk: Uint8Array): string[] {
    const parts = this.#decoder.decode(chunk, { stream: true }).split("\n");
    parts[0] = this.#rest + parts[0];
    const lines = parts.flatMap((part) => this.#cut(part));
    this.#rest = lines.pop() ?? "";
    return lines;
  }

  /** Returns the last line, if it has no line feed. */
  end(): string[] {
    return this.#rest === "" ? [] : [this.#rest];
  }

  #cut(line: string): string | string[] {
    const lengthMax = this.#lengthMax;
    if (line.length <= lengthMax) return line;
    const length = Math.ceil(line.length / lengthMax);
    return Array.from({ length }, (_, index) => line.slice(index * lengthMax, (index + 1) * lengthMax));
  }
}

/** Yields the lines of a stream in batches. If the stream fails, its unfinished line is dropped. */
export async function* splitLines(chunks: AsyncIterable<Uint8Array>, lengthMax: number): AsyncGenerator<string[]> {
  const splitter = new LineSplitter(lengthMax);
  for await (const chunk of chunks) yield splitter.add(chunk);
  yield splitter.end();
}
