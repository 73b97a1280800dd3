"""The keys and signatures of section 2. No other module of the verifier uses the package `cryptography`."""

from __future__ import annotations

import functools
from dataclasses import dataclass
from typing import Any

from .._errors import MalformedError, MissingExtraError
from .encoding import canonical, from_base64url, mapping, members, to_base64url
from .tree import sha256

KEY_BYTES = {"ML-DSA-44": 1312, "ML-DSA-65": 1952, "ML-DSA-87": 2592}
SIGNATURE_BYTES = {"ML-DSA-44": 2420, "ML-DSA-65": 3309, "ML-DSA-87": 4627}


@dataclass(frozen=True)
class PublicKey:
    alg: str
    data: bytes

    @functools.cached_property
    def id(self) -> str:
        return to_base64url(sha256(canonical({"alg": self.alg, "kty": "AKP", "pub": to_base64url(self.data)})))

    def verifies(self, message: bytes, signature: bytes) -> bool:
        classes, invalid_signature = backend()
        if self.alg == "Ed25519" and not _is_ed25519_key(self.data):
            return False
        try:
            classes[self.alg].from_public_bytes(self.data).verify(signature, message)
        except (invalid_signature, ValueError):
            return False
        return True


@functools.cache
def backend() -> tuple[dict[str, Any], type[Exception]]:
    """The classes of public keys by algorithm, and the error that they raise for a false signature."""
    missing = MissingExtraError(
        'Verification needs ML-DSA from the package "cryptography", version 48 or newer. '
        'Install the extra "verify" of qat-audit, or run: pip install "cryptography>=48"',
        "missing-extra",
    )
    try:
        from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
        from cryptography.hazmat.primitives.asymmetric import ed25519, mldsa

        classes: dict[str, Any] = {
            "ML-DSA-44": mldsa.MLDSA44PublicKey,
            "ML-DSA-65": mldsa.MLDSA65PublicKey,
            "ML-DSA-87": mldsa.MLDSA87PublicKey,
            "Ed25519": ed25519.Ed25519PublicKey,
        }
    except (ImportError, AttributeError) as error:
        raise missing from error
    try:
        # Version 47, and builds against an older OpenSSL, have the classes but not the algorithm.
        mldsa.MLDSA44PublicKey.from_public_bytes(bytes(KEY_BYTES["ML-DSA-44"]))
    except UnsupportedAlgorithm as error:
        raise missing from error
    return classes, InvalidSignature


def read_jwk(value: Any, what: str) -> PublicKey:
    """Reads a public ML-DSA key, and ignores further members."""
    jwk = mapping(value, what)
    alg = jwk.get("alg")
    if jwk.get("kty") != "AKP" or not isinstance(alg, str) or alg not in KEY_BYTES or "priv" in jwk:
        raise MalformedError(f"{what} must be the JWK of a public ML-DSA key.")
    return PublicKey(alg, from_base64url(jwk.get("pub"), what, KEY_BYTES[alg]))


def read_record_key(value: Any, what: str, alg: str | None = None) -> PublicKey:
    key = read_jwk(members(value, what, "alg kty pub"), what)
    if alg not in (None, key.alg):
        raise MalformedError(f"{what} must be an {alg} key.")
    return key


def read_ed25519_jwk(value: Any, what: str) -> PublicKey:
    jwk = members(value, what, "crv kty x")
    if (jwk["crv"], jwk["kty"]) != ("Ed25519", "OKP"):
        raise MalformedError(f"{what} must be the JWK of a public Ed25519 key.")
    data = from_base64url(jwk["x"], what, 32)
    if not _is_ed25519_key(data):
        raise MalformedError(f"{what} is not a point of the curve, or has a small order.")
    return PublicKey("Ed25519", data)


def _is_ed25519_key(data: bytes) -> bool:
    """Whether this is the canonical encoding of a point without small order. OpenSSL checks neither property."""
    p = 2**255 - 19
    d = -121665 * pow(121666, -1, p) % p
    y = int.from_bytes(data, "little") % 2**255
    xx = (y * y - 1) * pow(d * y * y + 1, -1, p) % p
    # RFC 8032 section 5.1.3. The points of order 1 and 2 have x = 0, of order 4 y = 0, and of order 8 x² = -y².
    is_point = len(data) == 32 and y < p and pow(xx, (p - 1) // 2, p) == 1
    return is_point and y != 0 and (xx + y * y) % p != 0
