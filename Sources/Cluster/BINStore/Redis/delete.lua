-- Deletes a record, unless a newer version is stored. Newer versions have greater sort keys.
-- Keeps the sort key of the deletion for `retention` seconds, so that late writes cannot restore the record.
-- With `forces`, any version is deleted. If there is a key `swept`, the record moves there, and lives as long as it would have.
-- Returns 1 if the record no longer exists, otherwise 0.
local records, deletions, swept = KEYS[1], KEYS[2], KEYS[3]
local field, sortKey, retention = ARGV[1], ARGV[2], tonumber(ARGV[3])
local forces = ARGV[4] == '1'

-- The sort key of a value is its beginning, or in version 2 its last member.
local function keyOf(stored)
    return string.byte(stored) == 32 and string.sub(stored, -#sortKey - 2, -3) or string.sub(stored, 1, #sortKey)
end

local stored = redis.call('HGET', records, field)
if stored and not forces and keyOf(stored) > sortKey then return 0 end
if stored and swept then
    local needed, left = redis.call('TTL', records), redis.call('TTL', swept)
    redis.call('HSET', swept, field, stored)
    if needed < 0 then
        redis.call('PERSIST', swept)
    elseif left ~= -1 and left < needed then
        redis.call('EXPIRE', swept, needed)
    end
end
redis.call('HDEL', records, field)

if retention > 0 then
    local deletion = redis.call('HGET', deletions, field)
    if not deletion or deletion < sortKey then redis.call('HSET', deletions, field, sortKey) end
    redis.call('EXPIRE', deletions, retention)
end
return 1
