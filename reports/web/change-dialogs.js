// The dialogs for the changes that need several values: a request, a command and a partition.

/** Shows a form. `submit` is called with valid values.
 * @param {string} title @param {HTMLElement[]} content @param {string} verb
 * @param {() => unknown} submit */
function showForm(title, content, verb, submit) {
  const form = html("form", { method: "dialog" }, ...content);
  form.addEventListener("submit", submit);
  const dialog = showDialog(title, form);
  const close = dialog.lastElementChild ?? "";
  form.append(html("p", { class: "row" }, html("button", { id: "submit" }, verb), close));
  return form;
}

/** @param {string} name @param {HTMLElement} control */
function labeled(name, control) {
  return html("label", {}, html("span", {}, name), control);
}

/** An input for an argument of an operation. @param {string} name @param {string | number} value */
function argumentInput(name, value) {
  const type = typeof value === "number" ? "number" : "text";
  return html("input", { name, value, type, required: "", autocapitalize: "off" });
}

/** Asks for a client and an operation, beginning with the engine's examples.
 * @param {string[]} clients @param {Operation[]} examples
 * @param {(client: string, operation: Operation) => unknown} send */
function askForRequest(clients, examples, send) {
  const client = html("select", {}, ...clients.map((name) => new Option(name)));
  const names = examples.map((example) => operationText(example).split(" ")[0]);
  const kind = html("select", { id: "operation" }, ...names.map((name) => new Option(name)));
  const values = html("div");
  const example = () => Object.entries(examples[kind.selectedIndex])[0];
  const listArguments = () => {
    const [, given] = example();
    const entries = Object.entries(typeof given === "string" ? { command: given } : given);
    values.replaceChildren(...entries.map(([name, value]) =>
      labeled(WORDS.request.fields[name] ?? name, argumentInput(name, value))));
  };
  kind.addEventListener("change", listArguments);
  listArguments();
  const content = [labeled(WORDS.request.client, client), labeled(WORDS.request.kind, kind), values];
  showForm(WORDS.request.title, content, WORDS.request.send, () => {
    const [name, given] = example();
    const inputs = [...values.querySelectorAll("input")];
    const entries = inputs.map((input) =>
      [input.name, input.type === "number" ? input.valueAsNumber : input.value]);
    const entered = typeof given === "string" ? inputs[0].value : Object.fromEntries(entries);
    send(client.value, { [name]: entered });
  });
}

/** Asks for the arguments of a command. One that names a server is chosen from a list.
 * @param {LabCommand} example @param {string[]} servers
 * @param {(command: LabCommand) => unknown} send */
function askForCommand(example, servers, send) {
  const [[verb, given]] = Object.entries(example);
  const inputs = Object.entries(given).map(([name, value]) => (servers.includes(`${value}`)
    ? html("select", { name }, ...servers.map((it) => new Option(it, it, false, it === value)))
    : argumentInput(name, value)));
  const content = inputs.map((input) => labeled(WORDS.lab.commands[input.name], input));
  showForm(WORDS.lab.commands[verb], content, WORDS.request.send, () => {
    const entries = inputs.map(({ name, type, value }) =>
      [name, type === "number" ? Number(value) : value]);
    send({ [verb]: Object.fromEntries(entries) });
  });
}

/** Asks for one side of a partition.
 * @param {string[]} nodes @param {string} first @param {(side: string[]) => unknown} separate */
function askForPartition(nodes, first, separate) {
  const boxes = nodes.map((value) => html("input", { type: "checkbox", value }));
  const side = () => boxes.filter((box) => box.checked).map((box) => box.value);
  boxes[nodes.indexOf(first)].checked = true;
  const labels = boxes.map((box) => html("label", {}, box, box.value));
  const content = [html("p", {}, WORDS.partition.hint), html("p", { class: "row" }, ...labels)];
  const { title, verb, oneSide } = WORDS.partition;
  showForm(title, content, verb, () => separate(side())).addEventListener("change", () =>
    boxes[0].setCustomValidity(side().length % nodes.length ? "" : oneSide));
}
