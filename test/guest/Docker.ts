/** Commands that the tests of Docker and of Compose share. */
import { recipesOf } from "../process/deploy/Recipes.ts"
import { IN_PACKAGE, TIMEOUTS } from "./Manual.ts"

/**
 * The guest cannot pull an image, so its own programs stand in for the base image, under the same
 * name. The stand-in also sets the longer timeouts.
 */
export const START_DOCKER = `systemctl start docker
  ${IN_PACKAGE}
  programs=$(echo /usr/local/bin/node /usr/bin/env /bin/{sh,ln,mkdir,chown,mv,rm,sync,sleep,stat,head,redis-cli})
  tar -ch $programs $(ldd $programs | grep -oE '/lib\\S+' | sort -u) |
    docker import --change 'ENV ${
      TIMEOUTS.join(" ")
    }' - $(sed -n 's/^ARG BASE=//p' deploy/Dockerfile)`

export const BACKUPS = "/var/backups/raftcache"
export const BACKUP_JOB = "/etc/cron.daily/raftcache-backup"

/** Installs and runs the backup script of that section, in a folder that has 14 older backups. */
export const scheduleBackups = (heading: string): string =>
  [
    `mkdir -p ${BACKUPS}; touch ${BACKUPS}/daily-200001{01..14}T030000Z.backup`,
    `cat > ${BACKUP_JOB} <<'END'\n${recipesOf(heading)[0]}\nEND`,
    recipesOf("Schedule backups with Docker")[1]
  ].join("\n")

export const FETCH_BACKUP = `cp $(ls ${BACKUPS}/* | tail -n 1) cache.backup`

export const PRINT_LOGS = `docker ps --all
  for id in $(docker ps --all --quiet); do docker logs --tail 15 $id; done`
