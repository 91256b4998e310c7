// Shows the drawing whose number is the name of its frame, or the first one. This runs after Porcupine's script, and calls its function render.

function addElement(parent, tag, text) {
  const element = parent.appendChild(document.createElement(tag))
  element.textContent = text
  return element
}

function addHeader(chosen) {
  const header = document.createElement('header')
  document.body.prepend(header)
  document.title = 'Porcupine: ' + chosen.Title
  addElement(header, 'h1', chosen.Title)
  addElement(header, 'p', chosen.Note)
  if (chosen.Data) {
    addElement(header, 'p', 'Porcupine made this drawing. Each bar is an operation, from its invocation to its return. ' +
      'A grey mark is a linearization point (LP), where the operation can take effect. ' +
      'A red mark is an operation that cannot come next. Point at a bar to see the state, ' +
      'or reach the bars with Tab and the arrow keys.')
  }
}

// Porcupine labels the rows with numbers, and reserves only the width that those need.
function nameRows(names) {
  const svg = document.querySelector('#canvas > svg')
  const labels = svg.querySelectorAll(':scope > g:first-child > text')
  let left = 0
  for (const [i, name] of (names ?? []).entries()) {
    labels[i].textContent = name
    left = Math.min(left, labels[i].getBBox().x)
  }
  svg.style.marginLeft = -left + 'px'
}

// The return of an operation with an unknown outcome is the greatest 64-bit number.
function seconds(nanoseconds) {
  return Number(nanoseconds) >= 2 ** 63 ? 'never' : (nanoseconds / 1e9).toFixed(6) + ' s'
}

// Porcupine's drawing listens only to the mouse. So the bar that has the focus acts as if the mouse pointed at it.
function pointAt(bar) {
  bar.scrollIntoView({ block: 'nearest', inline: 'center' })
  const { x, bottom } = bar.getBoundingClientRect()
  for (const type of ['mouseover', 'mousemove']) bar.dispatchEvent(new MouseEvent(type, { clientX: Math.max(x, 0), clientY: bottom - 15 }))
}

// firstError returns the bar with the leftmost red mark that is shown, or undefined. The bars are sorted from the left.
function firstError(bars) {
  const marks = [...document.querySelectorAll('g:not(.hidden) > .linearization-invalid.linearization-point')]
  const [mark] = marks.map((mark) => mark.getBBox()).sort((a, b) => a.x - b.x)
  const isUnderMark = ({ x, y }) => x <= mark.x && y >= mark.y && y < mark.y + mark.height
  return mark && bars.findLast((bar) => isUnderMark(bar.getBBox()))
}

// Tab reaches the link to the first error, and then one bar. The arrow keys, Home and End lead to the other bars.
function addKeyboard() {
  const texts = document.querySelectorAll('#canvas .history-text')
  const bars = [...document.querySelectorAll('.target-rect')]
  for (const [i, bar] of bars.entries()) {
    bar.setAttribute('role', 'img')
    bar.setAttribute('aria-label', texts[i].textContent)
  }
  bars.sort((a, b) => a.x.baseVal.value - b.x.baseVal.value)
  for (const [i, bar] of bars.entries()) {
    bar.tabIndex = i === 0 ? 0 : -1
    bar.addEventListener('focus', () => {
      for (const other of bars) other.tabIndex = other === bar ? 0 : -1
      if (bar.matches(':focus-visible')) pointAt(bar) // a click must not move the drawing under the mouse
    })
    bar.addEventListener('blur', () => bar.dispatchEvent(new MouseEvent('mouseout')))
    bar.addEventListener('keydown', (e) => {
      const next = { ArrowLeft: bars[i - 1], ArrowRight: bars[i + 1], Home: bars[0], End: bars.at(-1) }[e.key]
      if (!next || e.altKey || e.metaKey) return
      e.preventDefault()
      next.focus()
    })
  }
  const error = firstError(bars)
  if (!error) return
  const jump = document.querySelector('#jump-link')
  jump.tabIndex = 0
  jump.setAttribute('role', 'button')
  jump.addEventListener('keydown', (e) => {
    if (e.key !== 'Enter' && e.key !== ' ') return
    e.preventDefault()
    error.focus()
  })
}

const chosen = drawings[Number(window.name) - 1] ?? drawings[0]
addHeader(chosen)
if (chosen.Data) {
  formatCallReturn = (call, end) => chosen.Untimed ? '' : `<br><br>Invoked: ${seconds(call)}<br>Returned: ${seconds(end)}`
  // Porcupine measures each text. In a frame that has no layout yet, all texts would have the width 0.
  const drawOnceLaidOut = () => {
    if (document.documentElement.offsetWidth === 0) return
    waiting.disconnect()
    render(chosen.Data)
    nameRows(chosen.Rows)
    addKeyboard()
  }
  const waiting = new ResizeObserver(drawOnceLaidOut)
  waiting.observe(document.documentElement)
  drawOnceLaidOut()
} else {
  document.querySelector('#legend').remove()
}
// The page around a frame can neither see the frame's keys nor measure its content.
document.addEventListener('keydown', (e) => { if (e.key === 'Escape') parent.postMessage({ escape: true }, '*') })
const tellHeight = () => parent.postMessage({ height: document.documentElement.offsetHeight }, '*')
tellHeight()
new ResizeObserver(tellHeight).observe(document.documentElement)
