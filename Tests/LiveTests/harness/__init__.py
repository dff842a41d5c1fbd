"""Runs OpenSIPS servers, phones and the command line for the live tests. A test begins with the fixture `cluster`."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
