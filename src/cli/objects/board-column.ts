/** The board's name before each line of output. It is shown once the lines come from several boards. */
export class BoardColumn {
  #isShown: boolean;
  #width = 0;

  constructor(isShown: boolean) {
    this.#isShown = isShown;
  }

  get isShown(): boolean {
    return this.#isShown;
  }

  /** Takes the boards that have output now. */
  add(boards: readonly string[]): this {
    this.#isShown ||= new Set(boards).size > 1;
    this.#width = boards.reduce((width, { length }) => Math.max(width, length), this.#width);
    return this;
  }

  /** Ends with a space, unless it is empty. */
  format(board: string): string {
    return this.#isShown ? `${board.padEnd(this.#width)} ` : "";
  }
}
