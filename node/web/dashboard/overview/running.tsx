/** The images that the newest snapshots have found without a pass. */
import { referenceOf } from '../../../history/model/running.ts'
import { Card, Hash, Pill, Time, usePaged } from '../components/index.ts'
import { visible } from '../parts/format.ts'
import { eventLink } from '../search/addresses.ts'
import type { Running } from './load-running.ts'

const TITLE = 'Running without a pass'
const PAGE_SIZE = 3

export function RunningCard({ images }: Pick<Running, 'images'>) {
  const { shown, pager } = usePaged(images, PAGE_SIZE, TITLE)
  if (images.length === 0) return null
  return (
    <Card title={TITLE} note="By the newest snapshots" class="running" isFlush>
      <ul class="states">
        {shown.map(({ environment, reporter, image, sinceMs, last }) => (
          <li key={`${last.listed.key} ${referenceOf(image)}`}>
            <Pill tone="bad">{image.verdict === 'refused' ? 'Rules not met' : 'Not recorded'}</Pill>
            <div>
              <p>
                <b>{visible(image.name)}</b>{' '}
                {image.digest && <Hash of={visible(image.digest).replace('sha256:', '')} />} in{' '}
                {visible(environment)}
                {image.places.length > 0 && ` (${visible(image.places.join(', '))})`}, since{' '}
                <Time at={sinceMs} />
              </p>
              <p class="muted small">
                {visible(image.why ?? '')} <a href={eventLink(last.listed)}>Last seen</a> by{' '}
                {visible(reporter)} at <Time at={last.recordedMs} />.
              </p>
            </div>
          </li>
        ))}
      </ul>
      {pager}
    </Card>
  )
}
