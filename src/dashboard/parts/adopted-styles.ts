/**
 * Lets a library create `<style>` elements although the Content Security Policy forbids them. Their content goes into
 * `document.adoptedStyleSheets`, which the policy allows.
 */

export interface AdoptedStyles {
  /** Removes the style sheets. */
  drop(): void;
}

/** Runs `make`, and turns each `<style>` element that it creates into an adopted style sheet, even if filled later. */
export function withAdoptedStyles(make: () => void): AdoptedStyles {
  const sheets: CSSStyleSheet[] = [];
  const createElement = document.createElement.bind(document);
  document.createElement = (name: string, options?: ElementCreationOptions) => {
    if (name !== "style") return createElement(name, options);
    const sheet = new CSSStyleSheet();
    sheets.push(sheet);
    document.adoptedStyleSheets.push(sheet);
    // Returns a `<template>` instead, because the Content Security Policy forbids even an empty `<style>`.
    const element = createElement("template");
    Object.defineProperty(element, "textContent", { set: (text: string) => sheet.replaceSync(text) });
    return element;
  };
  try {
    make();
  } finally {
    Reflect.deleteProperty(document, "createElement");
  }
  return {
    drop: () => {
      document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => !sheets.includes(sheet));
    },
  };
}
