-- The minutes whose job counts and usage may be too low, because both sides of a transfer had missed a part of them.
CREATE TABLE undercount (minute INTEGER PRIMARY KEY);
