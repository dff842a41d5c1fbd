/*
A model of owners without a majority (gossip.md, GS-65; failover.md, FO-19), for the model checker Spin.

It builds on lease.pml, which shows that at most one node has a lease from a majority. Here, that lease is one variable.

Properties:
  - Without the order `alone`, the two servers of a pair never own the tag at the same time.
  - With -DALONE, server 0 has that order. It keeps the tag until the order ends. After it has heard a renewal of its rival,
    and the rival has heard its next one, it is the only owner, and has the highest fencing number.

Command: ./check-leases

With -DBROKEN=n, the model breaks one rule. Spin must then find an error:
  1  A drained server ends its waiver when the drain ends, without the consent of the other one.
  2  The other server announces its consent before it has stored it.
  3  A drained server announces its waiver before it has stored it.
  4  A server that has a lease gives a waiver.
  5  A lone owner does not exceed the number of its rival.
  6  A lone owner gives way to a renewal.

Bounds: two drains of server 1, and five fencing numbers. Each announcement and order can be lost, or arrive late, repeatedly
and in any order. Servers can restart at any time, and keep their disks.

A waiver is a number: 2n - 1 is that of drain n, and 2n is its end. Orders are numbered in the same way.
*/

#ifndef BROKEN
#define BROKEN 0
#endif
#define IS_OPEN(number) (number % 2 == 1)
#define NONE 2

byte lease = NONE;     /* the server that has a lease from a majority */
bool alone;            /* whether server 0 owns the tag without one */

#ifndef ALONE

byte orders;           /* the number of the latest order */
byte given, held;      /* the waiver as server 1 and server 0 act on it */
byte givenStored, heldStored;
byte givenSent, heldSent; /* one bit for each value that was announced */

active proctype operator() {
end:
    do
    :: d_step { orders < 4 -> orders++ }
    od
}

#define HAS(bits, value) (bits >> value & 1)

/* Server 1 sees any order or announcement that exists. */
inline follow(value) {
    if
    :: d_step {
        value <= orders && IS_OPEN(value) && value > given && (lease != 1 || BROKEN == 4) ->
        given = value
    }
    :: d_step {
        value > given && (HAS(heldSent, value) || BROKEN == 1 && value <= orders) ->
        given = value
    }
    fi
}

active proctype drained() {
    do
    :: follow(1)
    :: follow(2)
    :: follow(3)
    :: follow(4)
    :: givenStored = given
    :: d_step { BROKEN == 3 || given == givenStored -> givenSent = givenSent | 1 << given }
    :: d_step { lease == NONE && !IS_OPEN(given) && !IS_OPEN(givenStored) -> lease = 1 }
    :: d_step { lease == 1 -> lease = NONE }
    :: d_step { given = givenStored }
    od
}

inline hear(value) {
    d_step { value > held && HAS(givenSent, value) -> held = value; alone = alone && IS_OPEN(held) }
}

active proctype owner() {
    do
    :: hear(1)
    :: hear(2)
    :: hear(3)
    :: hear(4)
    :: d_step { IS_OPEN(held) && orders > held -> held++; alone = false }
    :: d_step { heldStored = held }
    :: d_step { BROKEN == 2 || held == heldStored -> heldSent = heldSent | 1 << held }
    :: d_step { IS_OPEN(held) && IS_OPEN(heldStored) -> alone = true }
    :: d_step { lease == NONE -> lease = 0 }
    :: d_step { lease == 0 -> lease = NONE }
    :: d_step { held = heldStored; alone = false }
    od
}

active proctype property() {
end:
    do
    :: d_step { alone && lease == 1 -> assert(false) }
    od
}

#else

bool ordered = true;
byte fence[2];         /* the fencing number of each server */
byte latest;
byte renewed[2];       /* one bit for each number with which the server has renewed */
bool answered;         /* whether the lone owner has renewed since it heard the present number of its rival */
byte heard;            /* the highest number of the rival that it has heard */
bool hasOwned;

inline hearRival(number) {
    d_step {
        alone && renewed[1] >> number & 1 ->
        if :: number > heard -> heard = number; answered = false :: else fi
        if :: BROKEN == 6 -> alone = false :: else fi
    }
}

active proctype lone() {
end:
    do
    :: d_step { ordered && !hasOwned && latest < 5 -> latest++; fence[0] = latest; alone = true; hasOwned = true }
    :: hearRival(1)
    :: hearRival(2)
    :: hearRival(3)
    :: hearRival(4)
    :: d_step {
        alone ->
        if :: heard > fence[0] && BROKEN != 5 -> latest++; fence[0] = latest :: else fi
        renewed[0] = renewed[0] | 1 << fence[0];
        answered = true
    }
    /* The order ends when the voters have granted a renewal. */
    :: d_step { alone && lease == NONE -> lease = 0; ordered = false; alone = false }
    od
}

inline hearLone(number) {
    d_step {
        lease == 1 && renewed[0] >> number & 1 ->
        if :: number > fence[1] -> lease = NONE :: else fi
        assert(lease == NONE || !answered || heard != fence[1] || number != fence[0])
    }
}

active proctype rival() {
end:
    do
    :: d_step { lease == NONE && latest < 4 -> latest++; fence[1] = latest; lease = 1 }
    :: d_step { lease == 1 -> renewed[1] = renewed[1] | 1 << fence[1] }
    :: d_step { lease == 1 -> lease = NONE }
    :: hearLone(1)
    :: hearLone(2)
    :: hearLone(3)
    :: hearLone(4)
    :: hearLone(5)
    od
}

active proctype property() {
end:
    do
    :: d_step { ordered && hasOwned && !alone -> assert(false) }
    od
}

#endif
