"""The Skep BPMN engine as a test server."""

from .server import Skep, SkepError

__all__ = ["Skep", "SkepError"]
