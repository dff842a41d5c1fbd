/*
A model of changes of the voters (gossip.md, GS-55 to GS-59), for the model checker Spin.

Property, checked in `win`: two nodes never own the flag at the same time.

Command: ./check-leases

With -DBROKEN=n, the model breaks one rule. Spin must then find an error:
  1  A candidate ignores the lists in the answers.
  2  A list ends at once, although a lease may still rely on it.
  3  A list ends as soon as a majority of the new list has changed.

Bounds: five nodes and two lists. The first list has the nodes 0, 1 and 2. The second has all five or, with -DREPLACE, the
nodes 0, 1 and 3. Each node of both lists changes once or, with -DREPLACE, back and forth any number of times. Nodes 0 and 1
are the candidates. No node loses its disk, and new nodes are never a majority. So the model does not test GS-57.

lease.pml shows that a voter keeps its promise as long as a candidate relies on it. Here, a promise therefore simply ends with
the request or lease. A renewal is a new request. A poll sees all answers at once.
*/

#ifndef BROKEN
#define BROKEN 0
#endif

#define NODES 5
#define FIRST 7
#ifdef REPLACE
#define SECOND 11
#define MAY_CHANGE(n) true
#else
#define SECOND 31
#define MAY_CHANGE(n) (own[n] == 1)
#endif

/* Sets of nodes have one bit per node. Sets of lists have the bit 1 for the first list, and 2 for the second. */
#define VOTERS(list) (list == 1 -> FIRST : SECOND)
#define SIZE(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1) + ((s) >> 4 & 1))
#define IS_MAJORITY(s, list) (2 * SIZE((s) & VOTERS(list)) > SIZE(VOTERS(list)))
#define OTHER(n) (3 - own[n])

byte own[NODES] = { 1, 1, 1, 2, 2 };   /* the list in the node's configuration */
byte known[NODES] = { 1, 1, 1, 0, 0 }; /* the lists that the node names; 0 until it has learned them */
bool ending[NODES];                    /* whether the other list ends after the present requests and leases */
byte awaited[NODES];                   /* the candidates that still have such a request or lease */

byte grants[2];                        /* the voters that granted the candidate's request */
byte named[2];                         /* the lists in their answers */
bool owns[2];

/* Scratch variables. They are 0 between steps. */
byte i, agreeing, settled;

inline grant(v, c) {
    d_step {
        known[v] && !owns[c] && !((grants[0] | grants[1]) >> v & 1) ->
        grants[c] = grants[c] | 1 << v;
#if BROKEN != 1
        named[c] = named[c] | known[v];
#endif
        printf("voter %d grants the flag to node %d\n", v, c)
    }
}

#define NEEDS(c, list) ((named[c] | known[c]) & list)

inline win(c) {
    d_step {
        !owns[c] && (!NEEDS(c, 1) || IS_MAJORITY(grants[c], 1)) && (!NEEDS(c, 2) || IS_MAJORITY(grants[c], 2)) ->
        printf("node %d owns the flag\n", c);
        assert(!owns[1 - c]);
        owns[c] = true;
        named[c] = 0
    }
}

inline release(c) {
    d_step {
        grants[c] ->
        printf("the request or lease of node %d ends\n", c);
        grants[c] = 0;
        named[c] = 0;
        owns[c] = false;
        for (i : 0 .. NODES - 1) { awaited[i] = awaited[i] & ~(1 << c) }
        i = 0
    }
}

/* The node restarts with the other list, and remembers the former one. */
inline change(n) {
    d_step {
        (FIRST & SECOND) >> n & 1 && MAY_CHANGE(n) ->
        own[n] = OTHER(n);
        known[n] = 3;
        ending[n] = false;
        awaited[n] = 0;
        printf("node %d restarts with list %d\n", n, own[n])
    }
}

/* A new node learns from a voter that is ready. */
inline learn(n, v) {
    d_step {
        !known[n] && SECOND >> n & 1 ->
        known[n] = own[n] | known[v];
        printf("node %d learns from node %d\n", n, v)
    }
}

inline poll(n) {
    d_step {
        known[n] == 3 && !ending[n] ->
        for (i : 0 .. NODES - 1) {
            if :: own[i] == own[n] -> agreeing = agreeing | 1 << i :: else fi
            if :: known[i] == own[n] -> settled = settled | 1 << i :: else fi
        }
        if
#if BROKEN == 3
        :: IS_MAJORITY(agreeing, own[n]) ->
#else
        :: IS_MAJORITY(agreeing, OTHER(n)) || IS_MAJORITY(settled, own[n]) ->
#endif
            ending[n] = true;
#if BROKEN != 2
            awaited[n] = (grants[0] > 0) | (grants[1] > 0) << 1;
#endif
            printf("node %d finds that list %d can end\n", n, OTHER(n))
        :: else
        fi
        i = 0; agreeing = 0; settled = 0
    }
}

inline forget(n) {
    d_step {
        ending[n] && !awaited[n] ->
        ending[n] = false;
        known[n] = own[n];
        printf("node %d forgets list %d\n", n, OTHER(n))
    }
}

active [NODES] proctype node() {
end:
    do
    :: grant(_pid, 0)
    :: grant(_pid, 1)
    :: change(_pid)
    :: learn(_pid, 0)
    :: learn(_pid, 2)
    :: poll(_pid)
    :: forget(_pid)
    od
}

#define SELF (_pid - NODES)

active [2] proctype candidate() {
end:
    do
    :: win(SELF)
    :: release(SELF)
    od
}
