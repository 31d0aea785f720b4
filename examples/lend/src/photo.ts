/** A message has 64 KiB, so a photo shrinks until it fits beside the text. Drawing it anew also drops its location. */
const MAX_PHOTO_BYTES = 48_000;

export async function shrink(file: Blob): Promise<Uint8Array> {
  const image = await createImageBitmap(file);
  for (let edge = Math.min(800, Math.max(image.width, image.height)); ; edge *= 0.8) {
    const scale = edge / Math.max(image.width, image.height);
    const canvas = new OffscreenCanvas(Math.ceil(image.width * scale), Math.ceil(image.height * scale));
    const context = canvas.getContext('2d');
    if (context === null) throw new Error('This browser cannot draw.');
    // JPEG has no transparency, and would make it black.
    context.fillStyle = 'white';
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.drawImage(image, 0, 0, canvas.width, canvas.height);
    const jpeg = await canvas.convertToBlob({ type: 'image/jpeg', quality: 0.75 });
    if (jpeg.size <= MAX_PHOTO_BYTES) return new Uint8Array(await jpeg.arrayBuffer());
  }
}
