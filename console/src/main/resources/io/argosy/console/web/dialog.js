// The confirmation dialog of an action. It shows the effect and the equivalent CLI command, and then runs the action.

import { run } from './api.js';
import { L, copy, h, line, quoted } from './parts.js';

/** The window event that is dispatched after an action has changed the cluster. */
export const CLUSTER_CHANGED = 'argosy:cluster-changed';

/**
 * action: { title, text, fields: [{ key, label, options | value, long }], command: chosen => words, dry: whether the command has --dry-run,
 *           undo: text, verb, done }
 */
function act(action) {
  const chosen = Object.fromEntries((action.fields || []).map(f => [f.key, f.value ?? f.options[0][0]]));
  const code = h('code'), answer = h('pre.answer', { hidden: true, role: 'status' });
  const deed = h('button.main', {}, action.verb);
  let asked = 0, told = 0, runs = false;
  const tell = text => { answer.textContent = text; answer.hidden = !text; };
  /** Not before its outcome shows, with the Enter key neither. */
  const ready = () => { deed.disabled = runs || (!!action.dry && told !== asked); };
  async function tryIt() {
    const mine = ++asked;
    await new Promise(later => { setTimeout(later, 300); });
    if (mine !== asked || !dialog.isConnected) return;
    const words = action.command(chosen), result = await run([...words.slice(0, 3), '--dry-run', ...words.slice(3)]);
    if (mine !== asked) return;
    tell(result.exitCode ? result.err : result.out);
    told = mine;
    ready();
  }
  function show() {
    code.textContent = line(action.command(chosen));
    tell('');
    if (action.dry) tryIt();
    ready();
  }
  async function go() {
    runs = true;
    ready();
    const result = await run(action.command(chosen));
    runs = false;
    ready();
    if (result.running) {
      dialog.close();
      return note(L('The command is still running in the background.', '正在执行，可能需要一些时间。'));
    }
    if (result.exitCode) return tell(result.err || result.out);
    dialog.close();
    note(result.out && !result.out.includes('\n') ? L(result.out, [action.done, quoted(result.out)]) : action.done);
    setTimeout(() => dispatchEvent(new Event(CLUSTER_CHANGED)), 400);
  }
  const field = f => {
    const change = event => { chosen[f.key] = event.target.value; show(); };
    return f.options
      ? h('fieldset' + (f.options.some(([, text]) => text.length > 24) ? '.stack' : ''), {}, h('legend', {}, f.label), f.options.map(([value, text]) => h('label.choice', {}, h('input', { type: 'radio', name: f.key, value, checked: value === chosen[f.key], onchange: change }), h('span', {}, text))))
      : h('label.field', {}, h('span', {}, f.label), f.long ? h('textarea', { rows: 3, oninput: change }, f.value) : h('input', { type: 'text', value: f.value, oninput: change }));
  };
  const dialog = h('dialog', { 'aria-labelledby': 'deed', onclose: () => dialog.remove() },
    h('form', { onsubmit: event => { event.preventDefault(); go(); } },
      h('h2', { id: 'deed' }, action.title),
      h('p', {}, action.text),
      (action.fields || []).map(field),
      h('div.same', {}, h('p.small', {}, L('Equivalent CLI command', '等同于命令')), h('div.command.block', {}, code, copy(() => code.textContent))),
      answer,
      action.undo && h('p.small', {}, action.undo),
      h('div.buttons', {}, h('button', { type: 'button', onclick: () => dialog.close() }, L('Cancel', '取消')), deed)));
  document.body.append(dialog);
  dialog.showModal();
  show();
}

export const actButton = (text, action, main) => h('button' + (main ? '.main' : ''), { type: 'button', onclick: () => act(action()) }, text);

function note(text) {
  const told = h('div.told', { role: 'status' }, text);
  document.body.append(told);
  setTimeout(() => told.remove(), 5000);
}
