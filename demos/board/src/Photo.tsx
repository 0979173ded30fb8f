// A card has only the reference to its photo. The bytes come when a page shows it.
import { useState } from 'react';
import type { FileState, LinkedKeyspace } from 'syncline';
import { useFile } from 'syncline/react';
import { editCard, type Card } from './cards.js';

const captions: Record<FileState, string> = {
  unsent: 'Not uploaded yet',
  here: '',
  fetching: 'Loading',
  elsewhere: 'Not in this browser yet',
  missing: 'Not at the server yet',
  refused: 'Refused',
};

export async function setPhoto(board: LinkedKeyspace, card: Card, photo: File): Promise<void> {
  // A file's type comes from its name, so only decoding shows whether it is a picture.
  const picture = await createImageBitmap(photo).catch(() => undefined);
  if (!picture) throw new Error(`The file ${photo.name} isn't a picture. Choose another file.`);
  picture.close();
  editCard(board, card, { photo: await board.attach(photo) });
}

export function Photo({ board, reference }: { board: LinkedKeyspace; reference: string }) {
  const { state, url, bytesDone, size, message } = useFile(board, reference);
  const [brokenUrl, setBrokenUrl] = useState<string>(); // Another writer can attach any bytes.
  const isBroken = url !== undefined && url === brokenUrl;
  return (
    <figure className="photo" data-testid="photo" data-state={state}>
      {url !== undefined && !isBroken && (
        <img src={url} alt="The card's photo" draggable={false} onError={() => setBrokenUrl(url)} />
      )}
      {(state !== 'here' || isBroken) && (
        <figcaption>
          {isBroken ? 'Not a picture' : captions[state]}
          {state === 'refused' && `: ${String(message)}`}
          {bytesDone > 0 && <progress value={bytesDone} max={size} />}
        </figcaption>
      )}
    </figure>
  );
}
