/**
 * A response that is already JSON text, as the store keeps it. It is read piece by piece while it is sent, so that
 * little of it is in memory.
 */
export class WrittenJson {
  /** One or more pieces. An error in the first becomes an error reply; a later one breaks off the response. */
  readonly pieces: AsyncIterable<Piece>;

  constructor(pieces: AsyncIterable<Piece>) {
    this.pieces = pieces;
  }
}

export interface Piece {
  /** A part of the JSON text. The last part ends with a line break. */
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}
