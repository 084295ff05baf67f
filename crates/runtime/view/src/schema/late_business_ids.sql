-- Instances that got their business id after their start. Only entities from the key `first` on have it.
CREATE TABLE late_business_id (key INTEGER PRIMARY KEY, first INTEGER);
