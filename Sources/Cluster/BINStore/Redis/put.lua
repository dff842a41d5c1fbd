-- Writes a record, unless a newer version is stored or was deleted. Newer versions have greater sort keys.
-- `lifetime` is in seconds; 0 means unlimited. `replaced` is the field of an older version to delete, or an empty text.
-- With `forces`, the record is written in any case. A swept form of it is discarded; that of a contact can have another Call-ID.
-- Returns 1 if the record was written, otherwise 0.
local records, deletions, swept = KEYS[1], KEYS[2], KEYS[3]
local field, sortKey, value, lifetime, replaced = ARGV[1], ARGV[2], ARGV[3], tonumber(ARGV[4]), ARGV[5]
local forces = ARGV[6] == '1'

-- The sort key of a value is its beginning, or in version 2 its last member.
local function keyOf(stored)
    return string.byte(stored) == 32 and string.sub(stored, -#sortKey - 2, -3) or string.sub(stored, 1, #sortKey)
end

local deletion = redis.call('HGET', deletions, field)
if deletion and deletion >= sortKey then
    if not forces then return 0 end
    redis.call('HDEL', deletions, field)
end
local stored = redis.call('HGET', records, field)
if stored and not forces and keyOf(stored) > sortKey then return 0 end

if swept then
    local subject = string.match(field, '^[^\n]*')
    for _, other in ipairs(redis.call('HKEYS', swept)) do
        if string.match(other, '^[^\n]*') == subject then redis.call('HDEL', swept, other) end
    end
end

local isNew = redis.call('EXISTS', records) == 0
redis.call('HSET', records, field, value)
if replaced ~= '' then redis.call('HDEL', records, replaced) end

-- Extends the lifetime of the hash to that of its longest-lived record.
local left = redis.call('TTL', records)
if lifetime == 0 then
    redis.call('PERSIST', records)
elseif isNew or (left >= 0 and left < lifetime) then
    redis.call('EXPIRE', records, lifetime)
end
return 1
