// Files and folders that are dropped or chosen.

/** @type {(file: File) => Entry} */
const entryOf = (file) => ({ path: file.webkitRelativePath || file.name, open: async () => file });

/**
 * Lists the files below an entry. A folder that cannot be read becomes a file that cannot be opened.
 * @type {(entry: FileSystemEntry) => Promise<Entry[]>}
 */
async function descend(entry) {
  const path = entry.fullPath.slice(1), found = [];
  // Chromium gives such an entry the path of its parent, which would be read again without end.
  if (path.endsWith('/'))
    return [{ path, open: () => Promise.reject(new Error('A name in this folder is not UTF-8, so the browser cannot open it. Rename it.')) }];
  if (entry.isFile)
    return [{ path, open: () => new Promise((resolve, reject) => /** @type {FileSystemFileEntry} */ (entry).file(resolve, reject)) }];
  const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
  /** @type {() => Promise<FileSystemEntry[]>} */
  const next = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
  try {
    // Browsers return a hundred entries at a time.
    for (let batch = await next(); batch.length; batch = await next())
      found.push(...await Promise.all(batch.map(descend)));
  } catch (error) {
    found.push([{ path, open: () => Promise.reject(error) }]);
  }
  return found.flat();
}

/** @type {(item: DataTransferItem) => Promise<Entry[]>} */
async function entriesOf(item) {
  const entry = item.webkitGetAsEntry(), file = item.getAsFile();
  if (entry?.isDirectory)
    return descend(entry);
  return file ? [entryOf(file)] : [];
}

/**
 * Calls take with the files that are dropped on the zone, or chosen with the input.
 * @type {(zone: HTMLElement, input: HTMLInputElement, take: (entries: Entry[]) => unknown) => void}
 */
export function onFiles(zone, input, take) {
  input.onchange = () => {
    const entries = [...input.files ?? []].map(entryOf);
    input.value = '';
    if (entries.length)
      take(entries);
  };
  zone.ondragover = () => zone.classList.add('dragged');
  zone.ondragleave = () => zone.classList.remove('dragged');
  zone.ondrop = async (event) => {
    zone.classList.remove('dragged');
    zone.ariaBusy = 'true';
    const entries = (await Promise.all([...event.dataTransfer?.items ?? []].map(entriesOf))).flat();
    zone.ariaBusy = 'false';
    if (!entries.length)
      throw new Error('There is no file in what you dropped. Save a picture first, then drop it.');
    take(entries);
  };
}

// A file that is dropped beside a zone must not replace the page.
for (const type of ['dragover', 'drop'])
  addEventListener(type, (event) => event.preventDefault());
