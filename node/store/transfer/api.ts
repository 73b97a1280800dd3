/** Backups, migrations, and the moving of blocks to the archive: what the rest of the node may import. */
export { Upkeep } from './archive-upkeep.ts'
export { Archiver, type ArchiverOptions, type ArchiveSetting } from './archiver.ts'
export { type BackupResult, type OnProgress, readBackup, writeBackup } from './backup.ts'
export { BackupReader } from './backup-file.ts'
export { migrateStore } from './migrate.ts'
export { replaceStore } from './replace-store.ts'
