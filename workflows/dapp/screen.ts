// Elements, dialogs and messages. Text is never parsed as HTML.
import { failure } from "./wording";

type Child = Node | string;

export const find = <T extends HTMLElement>(selector: string) => document.querySelector(selector) as T;

/** `name` is a tag with its classes, such as "p.notice.warn". */
export function element(name: string, ...children: Child[]): HTMLElement {
  const [tag, ...classes] = name.split(".");
  const created = document.createElement(tag);
  created.classList.add(...classes);
  created.append(...children);
  return created;
}

export const paragraphs = (sentences: string[]) => sentences.map((sentence) => element("p", sentence));
export const notices = (sentences: string[]) => sentences.map((sentence) => element("p.notice.warn", sentence));
export const folded = (title: string, children: Child[]) =>
  children.length > 0 ? element("details", element("summary", title), ...children) : "";
export const button = (label: string, action: () => Promise<void>) =>
  Object.assign(element("button", label), { onclick: () => perform(action) });

export function say(text: string) {
  find("[role=status]").textContent = text;
}

/** Shows a dialog, and resolves with whether the user chose the first answer. */
export function ask(title: string, content: Child[], ...answers: string[]): Promise<boolean> {
  const dialog = find<HTMLDialogElement>("dialog");
  const buttons = answers.map((answer, index) =>
    Object.assign(element(index === 0 ? "button.primary" : "button", answer), { value: answer }),
  );
  const form = Object.assign(element("form", ...content, element("div.actions", ...buttons)), { method: "dialog" });
  dialog.replaceChildren(Object.assign(element("h2", title), { id: "question" }), form);
  dialog.returnValue = "";
  say("");
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => resolve(dialog.returnValue === answers[0]);
  });
}

export const isBusy = () => find("main").inert;

/** Runs one action at a time, and shows its error. */
export async function perform(action: () => Promise<void>) {
  const focused = document.activeElement as HTMLElement | null;
  find("main").inert = true;
  find("[role=alert]").replaceChildren();
  say("One moment…");
  try {
    await action();
  } catch (error) {
    const { sentence, details } = failure(error);
    find("[role=alert]").append(element("p", sentence), folded("Details", paragraphs(details)));
  }
  say("");
  find("main").inert = false;
  focused?.focus({ preventScroll: true });
}
