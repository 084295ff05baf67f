title: "x
description: y
