"""The Skep BPMN engine as a test server, with assertions and mocks."""

from .assertions import InstanceAssert, UserTask
from .commands import SkepError
from .mocks import MockBuilder
from .server import Skep

__all__ = ["InstanceAssert", "MockBuilder", "Skep", "SkepError", "UserTask"]
