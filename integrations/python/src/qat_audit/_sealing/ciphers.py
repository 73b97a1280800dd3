"""ML-KEM-768, HKDF and AES-256-GCM, from the package `cryptography`."""

from __future__ import annotations

import functools

from .._errors import MalformedError, MissingExtraError


@functools.cache
def check_installed() -> None:
    missing = MissingExtraError(
        'Nothing was recorded: encryption needs ML-KEM from the package "cryptography", version 48 or newer. '
        'Install the extra "encrypt" of qat-audit, or run: pip install "cryptography>=48"',
        "missing-extra",
    )
    try:
        from cryptography.exceptions import UnsupportedAlgorithm
        from cryptography.hazmat.primitives.asymmetric.mlkem import MLKEM768PrivateKey
    except ImportError as error:
        raise missing from error
    try:
        MLKEM768PrivateKey.generate()
    except UnsupportedAlgorithm as error:
        raise missing from error


def encrypt(key: bytes, nonce: bytes, plain: bytes, associated: bytes) -> bytes:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

    return bytes(AESGCM(key).encrypt(nonce, plain, associated))


def wrap_key(key: bytes, reader: bytes) -> bytes:
    from cryptography.hazmat.primitives.asymmetric.mlkem import MLKEM768PublicKey
    from cryptography.hazmat.primitives.hashes import SHA256
    from cryptography.hazmat.primitives.kdf.hkdf import HKDF

    try:
        secret, ciphertext = MLKEM768PublicKey.from_public_bytes(reader).encapsulate()
    except ValueError:
        raise MalformedError("The key of a reader is invalid. See: qat privacy vault set --help") from None
    wrapping = HKDF(SHA256(), 32, None, b"quantum-audit-trail/field-key/v1").derive(secret)
    # Each secret encrypts one key, so the nonce may be constant.
    return bytes(ciphertext) + encrypt(wrapping, bytes(12), key, b"")
