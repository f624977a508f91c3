// Pages are described as shapes, and the document is changed only where it differs: focus, selection and what is typed outlive an update.
// A string always becomes a text node, never markup.

const svgTags = new Set(["svg", "path"]);
/** @type {WeakMap<Node, Shape>} */
const drawn = new WeakMap();

/** What is absent keeps its place as an empty text, so that its neighbours stay the same elements.
 * @param {Content} content @returns {(Shape | string)[]} */
function flat(content) {
  if (Array.isArray(content)) return content.flatMap(flat);
  if (content === false || content === undefined) return [""];
  return [typeof content === "number" ? String(content) : content];
}

/** @param {string} name A tag and its classes: `p.muted`.
 * @param {Attributes} attributes `key` says which element of a list it is.
 * @param {Content[]} children @returns {Shape} */
export function h(name, attributes = {}, ...children) {
  const [tag, ...classes] = name.split(".");
  return { tag, attributes: { class: classes.join(" ") || undefined, ...attributes }, children: flat(children) };
}

/** @param {Element} element @param {Shape} shape */
function update(element, shape) {
  const before = drawn.get(element)?.attributes ?? {};
  drawn.set(element, shape);
  draw(element, shape.children);
  for (const name of Object.keys({ ...before, ...shape.attributes })) {
    const value = shape.attributes[name];
    if (value === before[name] || name === "key") continue;
    if (name.startsWith("on")) Reflect.set(element, name, value ?? null);
    else if (name === "value" && element.matches("input, select, textarea")) {
      if (!element.matches("input:focus, textarea:focus")) Reflect.set(element, name, value ?? "");
    } else if (value === undefined || value === false) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? "" : String(value));
  }
}

/** @param {Element} parent @param {Content} content */
export function draw(parent, content) {
  const old = [...parent.childNodes];
  const byKey = new Map(old.map((node, index) => [drawn.get(node)?.attributes.key ?? index, node]));
  const nodes = flat(content).map((shape, index) => {
    const key = typeof shape === "string" ? index : shape.attributes.key ?? index;
    const known = byKey.get(key);
    byKey.delete(key);
    if (typeof shape === "string") return known instanceof Text && known.data === shape ? known : new Text(shape);
    const space = svgTags.has(shape.tag) ? "http://www.w3.org/2000/svg" : "http://www.w3.org/1999/xhtml";
    const element = known instanceof Element && known.localName === shape.tag ? known : document.createElementNS(space, shape.tag);
    update(element, shape);
    return element;
  });
  const kept = new Set(/** @type {Node[]} */ (nodes));
  for (const node of old) if (!kept.has(node)) node.remove();
  const focused = document.activeElement;
  let place = parent.firstChild;
  for (const node of nodes) {
    if (node === place) place = node.nextSibling;
    else parent.insertBefore(node, place);
  }
  // A row that has moved has lost it.
  if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus({ preventScroll: true });
}

/** @param {string} id Of an element of index.html. */
export const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** Has the page drawn again with the data that it has. */
export const redraw = () => dispatchEvent(new Event("redraw"));

/** Has the page ask the node again. */
export const reload = () => dispatchEvent(new Event("reload"));
