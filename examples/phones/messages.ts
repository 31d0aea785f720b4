/** All that passes between the stage and a phone. Offers travel only through hearsay. */
import type { Name, Report, Thing } from './story.ts';

export type ToPhone =
  { readonly type: 'SetUp'; readonly link?: string } | { readonly type: 'Offer'; readonly thing: Thing };

export type FromPhone =
  | { readonly type: 'Started' }
  | { readonly type: 'Invited'; readonly friend: Name; readonly link: string }
  | { readonly type: 'Changed'; readonly report: Report }
  | { readonly type: 'Failed'; readonly reason: string };
