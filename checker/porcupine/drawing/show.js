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
      'A red mark is an operation that cannot come next. Point at a bar to see the state.')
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

const chosen = drawings[Number(window.name) - 1] ?? drawings[0]
addHeader(chosen)
if (chosen.Data) {
  formatCallReturn = (call, end) => chosen.Untimed ? '' : `<br><br>Invoked: ${seconds(call)}<br>Returned: ${seconds(end)}`
  document.querySelector('#canvas').tabIndex = 0 // so that the keyboard can scroll it
  // Porcupine measures each text. In a frame that has no layout yet, all texts would have the width 0.
  const drawOnceLaidOut = () => {
    if (document.documentElement.offsetWidth === 0) return
    waiting.disconnect()
    render(chosen.Data)
    nameRows(chosen.Rows)
  }
  const waiting = new ResizeObserver(drawOnceLaidOut)
  waiting.observe(document.documentElement)
  drawOnceLaidOut()
} else {
  document.querySelector('#legend').remove()
}
// The page around a frame cannot measure the frame's content.
const tellHeight = () => parent.postMessage({ height: document.documentElement.offsetHeight }, '*')
tellHeight()
new ResizeObserver(tellHeight).observe(document.documentElement)
