package main

import (
	"encoding/json"
	"fmt"
	"io"
	"time"

	"quantum-audit-trail.example/qat/verify"
)

// jsonReporter prints the members of "qat verify --json" that describe the proof, one line for each entry.
type jsonReporter struct{ out io.Writer }

type object = map[string]any

func (r jsonReporter) print(line object) error {
	text, err := json.Marshal(line)
	if err == nil {
		_, err = fmt.Fprintln(r.out, printable(string(text)))
	}
	return err
}

func (r jsonReporter) failed(input string, f failure) {
	facts := object{}
	if f.step != "" {
		facts["step"] = f.step
	}
	line := object{"ok": false, "error": object{"code": f.code, "message": f.message, "facts": facts}}
	if input != "" {
		line["input"] = input
	}
	// The exit code reports the failure even if this line cannot be written.
	_ = r.print(line)
}

func (r jsonReporter) verified(input string, result *verify.Result, a *arguments) error {
	tree, asOf, warnings := result.Checkpoint, asOfJSON(result), append([]verify.Warning{}, result.Warnings...)
	for _, entry := range a.shownEntries(result) {
		line := object{
			"input": input, "ok": true, "origin": tree.Origin, "size": tree.Size, "root": tree.Root,
			"index": entry.Index, "entry": entryJSON(entry, a.shownEvents(entry)), "cosigners": []object{}, "witnesses": []object{},
			"asOf": asOf, "warnings": warnings,
		}
		if c := entry.Certificate; c != nil {
			line["recordedBy"] = c.RecordedBy.Format(time.RFC3339)
			line["cosigners"], line["witnesses"] = signersJSON(c.Cosigners), signersJSON(c.Witnesses)
			if len(c.Misdated) > 0 {
				line["misdated"] = signersJSON(c.Misdated)
			}
			line["policy"] = object{"trusted": !a.trustBundled}
			line["changes"] = changesJSON(result.Changes)
		}
		if err := r.print(line); err != nil {
			return err
		}
	}
	if c := result.Completeness; c != nil {
		line := object{"input": input, "ok": true, "origin": tree.Origin, "complete": completenessJSON(c), "asOf": asOf, "warnings": warnings}
		if a.checkpoint == "" {
			line["policy"] = object{"trusted": !a.trustBundled}
		}
		return r.print(line)
	}
	return nil
}

// asOfJSON returns nil with a saved checkpoint, whose time only its owner knows.
func asOfJSON(result *verify.Result) object {
	if result.AsOf.IsZero() {
		return nil
	}
	signed := result.AsOf.Format(verify.InstantLayout)
	return object{"size": result.Checkpoint.Size, "time": signed, "signed": signed, "ageSeconds": ageSeconds(result)}
}

func ageSeconds(result *verify.Result) int64 {
	return max(0, time.Now().Unix()-result.AsOf.Unix())
}

func entryJSON(entry verify.Entry, events []verify.Event) object {
	o := object{
		"id": entry.ID, "kind": entry.Kind, "payloadType": entry.PayloadType, "payload": entry.Payload,
		"keyids": entry.KeyIDs, "signature": "not-checked", "events": events,
	}
	if entry.SignatureVerified {
		o["signature"] = "verified"
	}
	if entry.Group != nil {
		o["group"] = entry.Group
	}
	if entry.Submitter != nil {
		o["submitter"] = entry.Submitter
	}
	if r := entry.Recorded; r != nil {
		recorded := object{"height": r.Height, "proposer": r.Proposer, "time": r.Time.Format(verify.InstantLayout)}
		if entry.Certificate != nil {
			recorded["signedBy"], recorded["withinMs"] = append([]string{}, r.SignedBy...), r.Within.Milliseconds()
		}
		o["recorded"] = recorded
	}
	return o
}

func signersJSON(signers []verify.Cosignature) []object {
	list := make([]object, len(signers))
	for i, signer := range signers {
		list[i] = object{"name": signer.Name, "timestamp": signer.Timestamp}
		if at := signer.Time(); !at.IsZero() {
			list[i]["time"] = at.Format(time.RFC3339)
		}
	}
	return list
}

func changesJSON(changes []verify.Change) []object {
	list := make([]object, len(changes))
	for i, change := range changes {
		list[i] = object{"sequence": change.Sequence, "id": change.ID}
	}
	return list
}

func completenessJSON(c *verify.Completeness) object {
	list := make([]object, len(c.List))
	for i, listed := range c.List {
		list[i] = object{"index": listed.Index, "recorded": listed.Time.Format(verify.InstantLayout)}
	}
	return object{
		"questions": c.Questions, "from": c.From.Format(verify.InstantLayout), "to": lastInstant(c),
		"list": list, "notShown": append([]uint64{}, c.NotShown()...),
	}
}
