package verify

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"regexp"
	"slices"
	"testing"
)

// checkVerdict fails if a changed proof shows a leaf that the example's ledger does not have at that index, or if an
// error has no verdict.
func checkVerdict(t *testing.T, proof *Proof, options Options) {
	result, err := proof.Verify(options)
	if err != nil {
		if fault, ok := errors.AsType[*Error](err); !ok || fault.Verdict == nil || result != nil {
			t.Errorf("an error without a verdict: %v", err)
		}
		return
	}
	ids := map[uint64]string{0: "cfad272e", 3: "5b07d26f", 5: exampleID[:8], 6: "5d985b7d"}
	for _, entry := range result.Entries {
		if entry.ID.String()[:8] != ids[entry.Index] {
			t.Errorf("a forged leaf %s at index %d was accepted", entry.ID, entry.Index)
		}
	}
}

func FuzzBundle(f *testing.F) {
	files, options := must(Open(sequelDir)).files, exampleOptions()
	names := []string{entryFile, proofFile, recordsFile, updatesFile}
	for i, name := range names {
		f.Add(uint8(i), files[name])
	}
	f.Fuzz(func(t *testing.T, which uint8, data []byte) {
		proof := &Proof{files: maps.Clone(files)}
		proof.files[names[int(which)%len(names)]] = data
		checkVerdict(t, proof, options)
	})
}

// Every byte of an event leaf and of its records is hashed, so only the example of section 19 itself is valid.
func FuzzGroup(f *testing.F) {
	files, options := must(Open(exampleDir+"-group")).files, exampleOptions()
	names := []string{entryFile, recordsFile}
	for i, name := range names {
		f.Add(uint8(i), files[name])
	}
	f.Fuzz(func(t *testing.T, which uint8, data []byte) {
		proof, name := &Proof{files: maps.Clone(files)}, names[int(which)%len(names)]
		proof.files[name] = data
		if _, err := proof.Verify(options); (err == nil) != bytes.Equal(data, files[name]) {
			t.Errorf("the wrong verdict on %s: %v", name, err)
		}
	})
}

func FuzzArchiveOrPage(f *testing.F) {
	options := exampleOptions()
	f.Add(zipped(must(Open(exampleDir)).files))
	f.Add(zipped(map[string][]byte{"a/" + policyFile: []byte("x"), "b": nil}))
	f.Add(examplePage())
	f.Fuzz(func(t *testing.T, data []byte) {
		if proof, err := Read("input", bytes.NewReader(data)); err == nil {
			checkVerdict(t, proof, options)
		} else if !errors.Is(err, ErrMalformed) {
			t.Errorf("got %v", err)
		}
	})
}

// A mutated leaf is never in the tree, so the readers of payloads need a target of their own.
func FuzzPayload(f *testing.F) {
	files := must(Open(sequelDir)).files
	r := must(parseRecords(files[recordsFile]))
	types := slices.Sorted(maps.Keys(kinds))
	for _, l := range []*leaf{
		must(parseRecords(must(Open(exampleDir + "-group")).files[recordsFile])).group.leaf,
		must(parseLeaf(files[entryFile])), r.genesis.leaf, r.seal.leaf, r.submitter.leaf, must(parseUpdates(files[updatesFile]))[0].leaf,
	} {
		f.Add(uint8(slices.Index(types, l.payloadType)), l.payload)
	}
	f.Add(uint8(slices.Index(types, "application/vnd.in-toto+json")),
		[]byte(`{"_type":"https://in-toto.io/Statement/v1","predicateType":"p","subject":[{"digest":{"a":"b"}}]}`))
	f.Fuzz(func(t *testing.T, which uint8, payload []byte) {
		l := decodeLeaf(&envelope{payloadType: types[int(which)%len(types)], payload: payload})
		if l.fault == nil && l.kind == KindEntry && len(l.events) == 0 {
			t.Error("an entry without claims would need no permission")
		}
	})
}

// The files that the user supplies. An accepted policy or checkpoint must survive printing and parsing.
func FuzzTrustedFiles(f *testing.F) {
	f.Add(must(os.ReadFile(exampleDir + "/policy")))
	f.Add([]byte("witness a a+00000000+AQI=\n# comment\ngroup g any a\nquorum g\n"))
	f.Add([]byte("example\r\n7\r\nCaQ9fUd+4huUJ7mU+yy2+bZ/iLtdAooNYx2OBqS226g="))
	f.Add([]byte(`{"keys":[{"alg":"ML-DSA-44","kty":"AKP","pub":"AA"}]}`))
	f.Add([]byte(`{"anchors":[{"path":[],"root":"` + exampleID + `","size":1,"stamp":{}}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if policy, err := parseEditedPolicy(normalizeText(data)); err == nil {
			if again, err := ParsePolicy([]byte(policy.String())); err != nil || again.String() != policy.String() {
				t.Errorf("the policy changed when it was printed: %v", err)
			}
		}
		if checkpoint, err := ParseCheckpoint(data); err == nil {
			if again, err := parseCheckpoint(checkpoint.String()); err != nil || again != *checkpoint {
				t.Errorf("the checkpoint changed when it was printed: %v", err)
			}
		}
		if keys, err := ParseKeys(data); err == nil && len(keys) == 0 {
			t.Error("no keys and no error would switch the check of signers off")
		}
		if anchors, err := parseAnchors(data); err == nil && len(anchors) > maxAnchors {
			t.Error("too many anchors")
		}
	})
}

// However the example of section 17 is changed, a proof about its subject and day must list entry 5.
func FuzzCompleteness(f *testing.F) {
	seed := regexp.MustCompile(`(?m)^\{"epochs":.*`).Find(must(os.ReadFile("../../../src/FORMATS.md")))
	original := must(parseComplete(seed))
	set := &proofSet{entries: []proven{{
		entry:   &placed{leaf: &leaf{kind: KindEpoch, ledger: "example", epoch: original.epochs[0].record}},
		records: &records{seal: &placed{leaf: &leaf{seal: &seal{time: original.to}}}},
	}}}
	if _, _, err := original.verify("example", set); err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		proof, err := parseComplete(data)
		if err != nil {
			return
		}
		c, warnings, err := proof.verify("example", set)
		asked := Inquiry{Question: original.questions[0], From: original.from, To: original.to}
		if err == nil && asked.checkAnsweredBy(c, warnings) == nil && !slices.Equal(c.NotShown(), []uint64{5}) {
			t.Errorf("got the list %v", c.List)
		}
	})
}
