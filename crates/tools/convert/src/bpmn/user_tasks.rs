//! User tasks, and their forms.

use skep_feel::translate;
use skep_xml::text_of;

use super::{Element, feel, string};
use crate::xml::{self, Zeebe};
use crate::{File, form};

impl Element<'_, '_> {
    pub(super) fn user_task(&mut self) {
        self.mappings.receives = true;
        self.add(Zeebe::new("userTask"));
        self.assignment();
        let mut schedule = Zeebe::new("taskSchedule");
        for name in ["dueDate", "followUpDate"] {
            let date = self.take(name).map(|it| self.date(name, it.trim()));
            schedule = schedule.with_some(name, date);
        }
        self.add_unless_empty(schedule);
        let priority = self.take("priority").map(|it| self.value("the priority", it));
        self.add_unless_empty(Zeebe::new("priorityDefinition").with_some("priority", priority));
        self.form();
    }

    /// A static duration counts from the creation of the task.
    fn date(&mut self, name: &str, text: &str) -> String {
        let what = format!("the {name}");
        if !text.starts_with('P') || translate::has_juel(text) {
            return self.value(&what, text);
        }
        let weeks = text[1..].strip_suffix('W').and_then(|it| it.parse::<u16>().ok());
        let duration =
            weeks.map_or_else(|| text.to_owned(), |it| format!("P{}D", 7 * u32::from(it)));
        // FEEL has durations of years and months, and durations of days and time.
        let days = duration.split('T').next().unwrap_or_default();
        let is_mixed =
            days.contains(['Y', 'M']) && duration.contains(['D', 'T']) || days.contains('W');
        self.expression(
            &what,
            text,
            (!is_mixed).then(|| format!("now() + duration({})", string(&duration))),
        )
    }

    fn assignment(&mut self) {
        let mut assignee = self.take("assignee").map(str::to_owned);
        let [mut users, mut groups] = ["candidateUsers", "candidateGroups"]
            .map(|it| items(self.take(it).unwrap_or_default()));
        for role in xml::children(self.node, "humanPerformer")
            .chain(xml::children(self.node, "potentialOwner"))
        {
            let expression = xml::child(role, "resourceAssignmentExpression");
            let Some(text) =
                expression.and_then(|it| xml::child(it, "formalExpression")).map(text_of)
            else {
                continue;
            };
            match xml::name(role) {
                "humanPerformer" if assignee.is_some() => continue,
                "humanPerformer" => assignee = Some(text),
                _ => {
                    for item in items(&text) {
                        let named = |kind| {
                            Some(item.strip_prefix(kind)?.strip_suffix(')')?.trim().to_owned())
                        };
                        match named("user(") {
                            Some(user) => users.push(user),
                            None => groups.push(named("group(").unwrap_or_else(|| item.clone())),
                        }
                    }
                }
            }
            self.editor.remove(role);
        }
        let assignment = Zeebe::new("assignmentDefinition")
            .with_some("assignee", assignee.map(|it| self.value("the assignee", &it)))
            .with_some("candidateGroups", self.candidates("the candidate groups", &groups))
            .with_some("candidateUsers", self.candidates("the candidate users", &users));
        self.add_unless_empty(assignment);
    }

    /// An expression may give a list, or a string with commas.
    fn candidates(&mut self, what: &str, items: &[String]) -> Option<String> {
        let text = items.join(",");
        if !translate::has_juel(&text) {
            return (!items.is_empty()).then_some(text);
        }
        let list = |item: &String| match feel(item)? {
            it if !translate::has_juel(item) => Some(format!("[{it}]")),
            it => {
                let operand = if it.contains(' ') { format!("({it})") } else { it.clone() };
                Some(format!(
                    r#"if {operand} instance of string then split(trim({it}), "\\s*,\\s*") else {it}"#
                ))
            }
        };
        let feel = items.iter().map(list).collect::<Option<Vec<_>>>().map(|lists| {
            match lists.as_slice() {
                [only] => only.clone(),
                _ => format!("concatenate({})", lists.join(", ")),
            }
        });
        Some(self.expression(what, &text, feel))
    }

    /// The form of a user task or a start event.
    pub(super) fn form(&mut self) {
        let (id, key) = (self.take("formRef"), self.take("formKey").map(str::trim));
        let definition = Zeebe::new("formDefinition");
        let definition = match (id, key, xml::extensions(self.node, "formData").next()) {
            (Some(id), ..) => {
                let definition = definition.with("formId", self.value("the form", id));
                self.binding("formRef", definition)
            }
            (None, Some(key), _) => self.form_by_key(key, definition),
            (None, None, Some(data)) => {
                self.editor.remove(data);
                definition.with_some(
                    "formId",
                    xml::child(data, "formField").map(|_| self.generate_form(data)),
                )
            }
            (None, None, None) => definition,
        };
        self.add_unless_empty(definition);
    }

    fn form_by_key(&mut self, key: &str, definition: Zeebe) -> Zeebe {
        let is_file = key.starts_with("camunda-forms:") || key.starts_with("operaton-forms:");
        let name = key.rsplit([':', '/']).next().filter(|_| is_file);
        if let Some(id) = name.and_then(|it| self.catalog.forms.get(it)?.as_ref()) {
            return definition.with("formId", id);
        }
        let is_task = xml::name(self.node) == "userTask";
        if is_file {
            self.todo(format!("the form `{key}` needs its one file in the folder; set its formId"));
        } else if key.starts_with("embedded:") || !is_task {
            self.todo(format!("the console cannot show the form `{key}`; rebuild it as a .form file and set its formId, or use your own client"));
        }
        definition.with_some("externalReference", is_task.then(|| self.value("the form key", key)))
    }

    /// Returns the id of the new form.
    fn generate_form(&mut self, data: skep_xml::Node<'_>) -> String {
        let stem = self.path.file_stem().unwrap_or_default().to_string_lossy();
        let is_safe = |it: char| it.is_alphanumeric() || it == '_';
        let id = format!("{stem}-{}", xml::id(self.node)).replace(|it| !is_safe(it), "-");
        let (json, gaps) = form::generate(&id, data);
        gaps.into_iter()
            .for_each(|gap| self.todo(format!("in the generated {id}.form, {gap}; add that")));
        self.forms.push(File {
            path: self.path.with_file_name(format!("{id}.form")),
            content: json.into_bytes(),
        });
        id
    }
}

/// Splits at the commas outside `${...}`.
fn items(text: &str) -> Vec<String> {
    let mut is_inside = false;
    let parts = text.split(|it| {
        is_inside = it == '{' || is_inside && it != '}';
        it == ',' && !is_inside
    });
    parts.map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned).collect()
}
