-- The FEEL warnings of an element or process instance, as the JSON array of its responses. It is empty below feature level 5.
CREATE TABLE element_warning (key INTEGER PRIMARY KEY, instance INTEGER NOT NULL, warnings TEXT NOT NULL);
CREATE INDEX element_warning_instance ON element_warning (instance);
